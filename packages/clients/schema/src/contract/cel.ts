/** The rules of the types CEL and CEL_FIELD. The library is large, so this file is loaded only when it is needed. */
import { type CelInput, type CelValue, celEnv, isCelError, parse, plan } from '@bufbuild/cel'
import { strings } from '@bufbuild/cel/ext'
import { SchemaError } from '../format.ts'
import { matches } from '../json/pattern.ts'
import { spendWork } from '../work.ts'
import { addBudget, BUDGET_FUNCTIONS, metered } from './cel-budget.ts'
import { FORMAT_FUNCTIONS } from './cel-formats.ts'
import { fieldToCel, fromCel, recordToCel } from './cel-values.ts'
import { mapFields, type SchemaRoot, type Visit, type VisitedRecord } from './fields.ts'
import { appliesTo, type Rule, RuleError } from './rule-set.ts'

const MAX_EXPRESSION_LENGTH = 10_000
/** The parser is slow on deeply nested brackets. */
const MAX_DEPTH = 32
const STRING_OR_DELIMITER =
  /\b[bB]?[rR][bB]?(?:""".*?"""|'''.*?'''|"[^"]*"|'[^']*')|""".*?"""|'''.*?'''|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/[^\n]*|[;()[\]{}]/gs
/** Operators built into the CEL planner. */
const OPERATORS = new Set(['_[_]', '_&&_', '_||_', '_?_:_', '@not_strictly_false'])

const env = celEnv({
  funcs: [...[...celEnv().funcs, ...strings, ...FORMAT_FUNCTIONS].map(metered), ...BUDGET_FUNCTIONS],
  re2: { compile: (pattern) => ({ test: (text) => matches(pattern, text) }) },
})

type Variables = Readonly<Record<string, CelInput>>
type Program = (variables: Variables) => CelValue

function compileProgram(rule: Rule, text: string): Program {
  let run: ReturnType<typeof plan>
  try {
    const parsed = parse(text)
    addBudget(parsed.expr, (name) => {
      if (!OPERATORS.has(name) && env.funcs.find(name) === undefined) throw new Error(`unsupported function ${name}`)
    })
    run = plan(env, parsed)
  } catch (error) {
    throw new RuleError('INVALID_RULE', rule.name, `is not valid CEL: ${(error as Error).message}`)
  }
  return (variables) => {
    const result = run(variables)
    // `||` and `&&` can swallow the error of an exhausted budget.
    spendWork(text.length)
    if (isCelError(result)) throw new Error(result.message)
    return result
  }
}

/** In `guard ; expression`, a false guard skips the rule. */
function splitGuard({ name, expr }: Rule): [guard: string, body: string] {
  if (expr.length > MAX_EXPRESSION_LENGTH) {
    throw new RuleError('INVALID_RULE', name, `exceeds ${MAX_EXPRESSION_LENGTH} characters`)
  }
  let [depth, split] = [0, -1]
  for (const { 0: token, index } of expr.matchAll(STRING_OR_DELIMITER)) {
    if (token === ';' && split === -1) split = index
    depth += '([{'.includes(token) ? 1 : ')]}'.includes(token) ? -1 : 0
    if (depth > MAX_DEPTH) {
      throw new RuleError('INVALID_RULE', name, `nests brackets more than ${MAX_DEPTH} levels deep`)
    }
  }
  return [expr.slice(0, Math.max(split, 0)).trim(), expr.slice(split + 1)]
}

function requireBoolean(result: CelValue): boolean {
  if (typeof result !== 'boolean') throw new SchemaError('RULE_FAILED', 'its result is not a boolean')
  return result
}

/**
 * Compiles a rule of the type CEL or CEL_FIELD. Throws RuleError. The result takes a decoded value, and returns the
 * new value of a transform, or the same one. It is synchronous and spends the budget of `withBudget`. It throws
 * RuleError if a condition is false. Other errors mean that the expression has failed, and may contain values.
 */
export function compileCel(rule: Rule): (schemaRoot: SchemaRoot, value: unknown, skipsNull?: boolean) => unknown {
  const [guardText, bodyText] = splitGuard(rule)
  const guard = guardText === '' ? null : compileProgram(rule, guardText)
  const body = compileProgram(rule, bodyText)
  const apply = (variables: Variables, value: unknown, location: string): unknown => {
    if (guard !== null && !requireBoolean(guard(variables))) return value
    if (rule.kind === 'TRANSFORM') return fromCel(body(variables))
    if (requireBoolean(body(variables))) return value
    throw new RuleError('RULE_FAILED', rule.name, `is violated${location}: ${bodyText.trim()}`)
  }
  if (rule.type === 'CEL') {
    return (schemaRoot, value) =>
      apply(
        { message: recordToCel({ map: (visit, options) => mapFields(schemaRoot, value, visit, options) }) },
        value,
        '',
      )
  }
  const needsMessage = rule.expr.includes('message')
  return (schemaRoot, whole, skipsNull = false) => {
    const messages = new Map<VisitedRecord, CelInput>()
    const visit: Visit = (value, field) => {
      const { name, fullName, type, tags, parent } = field
      if (!appliesTo(rule, field) || type === 'ENUM' || type === 'FIXED') return value
      if (value === null && (skipsNull || schemaRoot.known.schemaType !== 'AVRO')) return value
      if (needsMessage && !messages.has(parent)) messages.set(parent, recordToCel(parent))
      const message = messages.get(parent) ?? null
      return apply(
        { value: fieldToCel(value, field), name, fullName, typeName: type, tags, message },
        value,
        ` by ${fullName}`,
      )
    }
    return mapFields(schemaRoot, whole, visit)
  }
}
