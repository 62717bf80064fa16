/** `ssl.principal.mapping.rules`: maps a certificate's distinguished name to a user name (KIP-371). */

import { Pattern } from '@ottla/base/pattern'

/** Returns the user name, or null if no rule matches, which rejects the client. */
export type PrincipalRules = (distinguishedName: string) => string | null

const RULE_PATTERN = /\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:[,\n]|$)/y

/** Returns null if the text is not a list of rules. */
export function parsePrincipalRules(text: string): PrincipalRules | null {
  const rules: PrincipalRules[] = []
  for (RULE_PATTERN.lastIndex = 0; RULE_PATTERN.lastIndex < text.length;) {
    const match = RULE_PATTERN.exec(text)
    const rule = match === null ? null : compileRule(match)
    if (rule === null) return null
    rules.push(rule)
  }
  return (name) => {
    for (const rule of rules) {
      try {
        const mapped = rule(name)
        if (mapped !== null) return mapped
      } catch {
        // The replacement is invalid. A later rule must not give this client another identity.
        return null
      }
    }
    return null
  }
}

function compileRule([, isDefault, pattern, replacement, caseFlag]: RegExpExecArray): PrincipalRules | null {
  if (isDefault !== undefined) return (name) => name
  let compiled: Pattern
  try {
    compiled = Pattern.ofConfig(pattern!)
  } catch {
    return null
  }
  // Kafka treats a reference to a group that does not exist as literal text.
  const text = replacement!.replaceAll(/\\.|\$(\d)/g, (token, digit?: string) =>
    Number(digit) > compiled.groupCount ? `\\${token}` : token,
  )
  return (name) => {
    if (!compiled.matches(name)) return null
    const mapped = compiled.replaceAll(name, text)
    return caseFlag === 'L' ? mapped.toLowerCase() : caseFlag === 'U' ? mapped.toUpperCase() : mapped
  }
}
