/**
 * Kafka's file, directory and environment config providers (KIP-297, KIP-421, KIP-887), with their allowlists
 * (KIP-993). Kafka keeps the text of a reference that it cannot resolve. Here that is an error, because the text could
 * become a password.
 */

import { readFile, realpath, stat } from 'node:fs/promises'
import { join, sep } from 'node:path'
import {
  type ConfigReference,
  configReferencesIn,
  hasPlaceholderCredential,
  parseProperties,
  splitList,
} from '@ottla/base'
import { decodeProperties, decodeText } from './text-files.ts'

export type Properties = ReadonlyMap<string, string>

/** A reference cannot be resolved. The message names the setting, and never contains a resolved value. */
class ConfigProviderError extends Error {
  override readonly name = 'ConfigProviderError'
}

interface Provider {
  /** The parameter that restricts what the provider may read. */
  readonly allowlistParam: string
  /** An undefined `allowlist` allows everything. */
  read(reference: ConfigReference, allowlist: string | undefined, scope: Scope): Promise<string>
}

interface Scope {
  /** The properties that contain `config.providers`. */
  readonly declarations: Properties
  /** How error messages refer to `declarations`. */
  readonly source: string
  /** Whether the references have the same author as the declarations. */
  readonly isTrusted: boolean
  /** Whether `allowlist.pattern` matches the whole name of a variable. Throws if the pattern is invalid. */
  matches(pattern: string, name: string): boolean | Promise<boolean>
}

const PROVIDER_PACKAGE = 'org.apache.kafka.common.config.provider.'
const MAX_FILE_BYTES = 1 << 20
/** Limits the number of lookups for one set of properties, and the total size of their results. */
const MAX_REFERENCES = 10_000
const MAX_RESOLVED_LENGTH = 16 << 20
/** Shorter values occur in unrelated text too often to be replaced there. */
const MIN_REDACTED_LENGTH = 4

/** Settings in which an empty value is an empty password or disables a check. */
const SECURITY_SETTING = /(^|\.)(ssl|sasl|security|authorizer|delegation\.token)\./
/** An unencrypted key or store legitimately has an empty password. */
const STORE_PASSWORD = /ssl\.(key|keystore|truststore)\.password$/
/** The value of a JAAS option: double-quoted, single-quoted or bare. */
const JAAS_VALUE = /=\s*(?:(")(?:\\.|[^"\\])*|(')(?:\\.|[^'\\])*|(?:\$\{[^{}]*\}|[^\s;])*)/g

const PROVIDERS: ReadonlyMap<string, Provider> = new Map([
  [`${PROVIDER_PACKAGE}EnvVarConfigProvider`, { allowlistParam: 'allowlist.pattern', read: readVariable }],
  [`${PROVIDER_PACKAGE}FileConfigProvider`, { allowlistParam: 'allowed.paths', read: readProperty }],
  [`${PROVIDER_PACKAGE}DirectoryConfigProvider`, { allowlistParam: 'allowed.paths', read: readDirectoryEntry }],
])

/**
 * Replaces each resolved value that a message quotes with its reference. This is a best effort: it misses a value that
 * has been encoded or truncated.
 */
export function redactResolvedValues(message: string, written: Properties, resolved: Properties): string {
  const referenceByText = new Map<string, string>()
  for (const [name, original] of written) {
    for (const [value, reference] of substitutionsIn(original, resolved.get(name) ?? original)) {
      // Parsers split lists and normalize case before they reject a value.
      const forms = [value, ...splitList(value)].flatMap((text) => [text, text.toUpperCase(), text.toLowerCase()])
      for (const form of forms) {
        if (form.length >= MIN_REDACTED_LENGTH && message.includes(form)) referenceByText.set(form, reference)
      }
    }
  }
  // Odd positions hold the inserted references, which must not be searched again.
  let parts = [message]
  for (const [text, reference] of [...referenceByText].sort(([a], [b]) => b.length - a.length)) {
    parts = parts.flatMap((part, index) =>
      index % 2 === 1
        ? [part]
        : part
            .split(text)
            .flatMap((piece) => [reference, piece])
            .slice(1),
    )
  }
  return parts.join('')
}

/** Maps each substituted value to its reference, by locating the literal text between the references. */
function substitutionsIn(written: string, resolved: string): Map<string, string> {
  const references = configReferencesIn(written)
  const substitutions = new Map<string, string>()
  let start = references[0]?.index ?? 0
  for (const [position, { index, text }] of references.entries()) {
    const next = references[position + 1]
    const literal = written.slice(index + text.length, next?.index)
    const end = next === undefined ? resolved.length - literal.length : resolved.indexOf(literal, start)
    substitutions.set(resolved.slice(start, end).trim(), text)
    start = end + literal.length
  }
  return substitutions
}

/** Rejects with a ConfigProviderError if a reference cannot be resolved. */
export async function resolveReferences(properties: Properties, scope: Scope): Promise<Map<string, string>> {
  const resolved = new Map<string, string>()
  let referenceCount = 0
  let resolvedLength = 0
  for (const [name, written] of properties) {
    const jaasQuotes = name.endsWith('sasl.jaas.config') ? jaasQuotesOf(written) : new Map<number, string>()
    let value = ''
    let position = 0
    for (const reference of configReferencesIn(written)) {
      if (!scope.isTrusted && !isDeclared(reference, scope)) continue
      const replacement = await lookUp(reference, scope).catch((error: Error) => {
        throw new ConfigProviderError(`${name} refers to ${reference.text}, but ${error.message}`)
      })
      referenceCount++
      resolvedLength += replacement.length
      if (referenceCount > MAX_REFERENCES || resolvedLength > MAX_RESOLVED_LENGTH) {
        throw new ConfigProviderError(`${name}: too many config provider references, or their values are too large`)
      }
      const problem = replacementProblem(name, jaasQuotes.get(reference.index), replacement)
      if (problem !== null) throw new ConfigProviderError(`${name} refers to ${reference.text}, but ${problem}`)
      value += written.slice(position, reference.index) + replacement
      position = reference.index + reference.text.length
    }
    value += written.slice(position)
    if (hasPlaceholderCredential(name, value)) {
      throw new ConfigProviderError(
        `${name} contains an unresolved placeholder, which must not become a credential: write \${PROVIDER:KEY} or \${PROVIDER:PATH:KEY} without nesting, and declare the provider in config.providers in ${scope.source}`,
      )
    }
    resolved.set(name, value)
  }
  return resolved
}

/** Maps the position of each reference within a JAAS option's value to the enclosing quote, or to '' if it has none. */
function jaasQuotesOf(entry: string): Map<number, string> {
  const quotes = new Map<number, string>()
  for (const match of entry.matchAll(JAAS_VALUE)) {
    for (const { index } of configReferencesIn(match[0])) quotes.set(match.index + index, match[1] ?? match[2] ?? '')
  }
  return quotes
}

/**
 * Substitution is textual, as in Kafka, so a secret that is already escaped for JAAS keeps working. An unescaped quote
 * would let the owner of one password define other users.
 */
function replacementProblem(name: string, jaasQuote: string | undefined, replacement: string): string | null {
  if (replacement.trim() === '' && SECURITY_SETTING.test(name) && !STORE_PASSWORD.test(name)) {
    return 'its value is empty: provide a value, or remove the reference'
  }
  if (jaasQuote === undefined) return null
  if (/[\r\n]/.test(replacement)) return 'its value contains a line break, possibly at the end: remove it'
  if (jaasQuote === '') {
    return /[\s"';]/.test(replacement) ? 'its value is not a single word: enclose the reference in double quotes' : null
  }
  const unescaped = replacement.replaceAll(/\\["'\\]/g, '')
  if (!unescaped.includes(jaasQuote) && !unescaped.includes('\\')) return null
  return 'its value contains a quote or backslash that JAAS would interpret: escape each one with a backslash'
}

function isDeclared({ provider }: ConfigReference, { declarations }: Pick<Scope, 'declarations'>): boolean {
  return splitList(declarations.get('config.providers') ?? '').includes(provider)
}

function providerOf({ provider }: ConfigReference, declarations: Properties): Provider | undefined {
  return PROVIDERS.get(declarations.get(`config.providers.${provider}.class`)?.trim() ?? '')
}

/** False if no machine could resolve the reference, because its provider is undeclared or not built in. */
export function hasProvider(reference: ConfigReference, declarations: Properties): boolean {
  return isDeclared(reference, { declarations }) && providerOf(reference, declarations) !== undefined
}

async function lookUp(reference: ConfigReference, scope: Scope): Promise<string> {
  const { declarations, source, isTrusted } = scope
  if (!isDeclared(reference, scope)) throw new Error(`config.providers does not list ${reference.provider}`)
  const prefix = `config.providers.${reference.provider}`
  const provider = providerOf(reference, declarations)
  if (provider === undefined) throw new Error(`${prefix}.class must be one of ${[...PROVIDERS.keys()].join(', ')}`)
  const allowlistKey = `${prefix}.param.${provider.allowlistParam}`
  const allowlist = declarations.get(allowlistKey)?.trim()
  if (!isTrusted && !allowlist) throw new Error(`${source} must set ${allowlistKey}`)
  return await provider.read(reference, allowlist, scope)
}

async function readVariable(
  { path, key }: ConfigReference,
  pattern: string | undefined,
  scope: Scope,
): Promise<string> {
  if (path !== '') throw new Error('an environment variable accepts neither a path nor a default value')
  if (pattern !== undefined && !(await scope.matches(pattern, key))) {
    throw new Error('the `allowlist.pattern` of the provider excludes it')
  }
  const value = process.env[key]
  if (typeof value !== 'string') throw new Error(`environment variable ${key} is not set`)
  return value
}

async function readProperty({ path, key }: ConfigReference, allowedPaths: string | undefined): Promise<string> {
  const value = parseProperties(await readAllowedFile(path, allowedPaths)).get(key)
  if (value === undefined) throw new Error(`${path} has no key ${key}`)
  return value
}

async function readDirectoryEntry({ path, key }: ConfigReference, allowedPaths: string | undefined): Promise<string> {
  return await readAllowedFile(join(path, key), allowedPaths)
}

/** A missing file and a forbidden one produce the same error, so that a remote user cannot probe for files. */
async function readAllowedFile(path: string, allowedPaths = ''): Promise<string> {
  const [file, ...roots] = await Promise.all(
    [path, ...splitList(allowedPaths)].map((entry) => realpath(entry).catch(() => null)),
  )
  const isAllowed =
    allowedPaths === '' || roots.some((root) => root !== null && `${file}${sep}`.startsWith(join(root, sep)))
  if (!file || !isAllowed) throw new Error(`${path} does not exist, or is not in \`allowed.paths\` of the provider`)
  // Unlike other properties, those of Java's providers are UTF-8.
  return decodeText(await readConfigBytes(file), path)
}

/** Reads a `.properties` file with the limits of `readConfigBytes`. */
export async function readConfigFile(path: string): Promise<string> {
  return decodeProperties(await readConfigBytes(path), path)
}

/** Reads a regular file of at most 1 MiB; a device or a pipe might never end. Errors have a `code`. */
export async function readConfigBytes(path: string): Promise<Buffer> {
  const stats = await stat(path)
  if (stats.isFile() && stats.size <= MAX_FILE_BYTES) return await readFile(path)
  throw Object.assign(new Error(`${path} must be a regular file no larger than 1 MiB`), {
    code: 'not a regular file, or too large',
  })
}
