/**
 * Migration rules. JSONata has recursion and patterns, so it gets a budget, and RE2 in place of JavaScript's engine.
 */
import { Pattern } from '@ottla/base/pattern'
import jsonata from 'jsonata'
import { isPlainObject } from '../plain-object.ts'
import { type Rule, RuleError } from './rule-set.ts'

/** Per record. A step is one AST node, or SIZE_OF_STEP characters or items of a result. */
const MAX_STEPS = 200_000
const SIZE_OF_STEP = 50
const MAX_DEPTH = 300
const MAX_LENGTH = 100_000

const TOO_LONG = 'it takes too long'

class SafeRegExp {
  lastIndex = 0
  readonly #pattern: Pattern

  constructor({ source, flags }: RegExp) {
    this.#pattern = new Pattern(flags.includes('m') ? `(?m)${source}` : source, {
      ignoreCase: flags.includes('i'),
      maxInstructions: 1000,
    })
  }

  exec(text: string): (readonly (string | undefined)[] & { readonly index: number }) | null {
    const found = this.#pattern.find(text, this.lastIndex)
    this.lastIndex = found === null ? 0 : found.index + found.groups[0]!.length
    return found && Object.assign(found.groups, { index: found.index })
  }
}

/** Throws RuleError. The result rejects with errors that may contain values. */
export function compileJsonata({ name, expr }: Rule): (value: unknown) => Promise<unknown> {
  if (expr.length > MAX_LENGTH) throw new RuleError('INVALID_RULE', name, `has more than ${MAX_LENGTH} characters`)
  const options = { stack: MAX_DEPTH, sequence: MAX_STEPS, RegexEngine: SafeRegExp as unknown as RegExpConstructor }
  let expression: jsonata.Expression
  try {
    expression = jsonata(expr, options)
  } catch (error) {
    throw new RuleError('INVALID_RULE', name, `is not valid JSONata: ${(error as Error).message}`)
  }
  // Records can be migrated concurrently, each with its own base environment.
  const spent = new WeakMap<object, number>()
  const spend = (run: object, steps: number): void => {
    const all = (spent.get(run) ?? 0) + steps
    spent.set(run, all)
    if (all > MAX_STEPS) throw new Error(TOO_LONG)
  }
  type Frame = { readonly base: object }
  const hook = (kind: string, call: (node: unknown, input: unknown, frame: Frame, result: unknown) => void): void =>
    expression.assign(Symbol.for(`jsonata.__evaluate_${kind}`) as unknown as string, call)
  hook('entry', (_node, _input, { base }) => spend(base, 1))
  hook('exit', (node, _input, { base }, result) => {
    // An object can contain another one twice, and so double in each step.
    if ((node as { readonly type: string }).type === 'unary')
      toPlainValue(result, (steps) => spend(base, steps / SIZE_OF_STEP))
    else if (typeof result === 'string' || Array.isArray(result)) spend(base, result.length / SIZE_OF_STEP)
  })
  expression.registerFunction('pad', pad, '<s-ns?:s>')
  return async (value) => {
    const run = {}
    const result: unknown = await expression.evaluate(value).catch((error: unknown) => {
      throw new Error((error as Error).message)
    })
    return toPlainValue(result, (steps) => spend(run, steps / SIZE_OF_STEP))
  }
}

/** The built-in `$pad` would allocate an unbounded string before the budget is charged. */
function pad(text: string | undefined, width: number, filler = ' '): string | undefined {
  if (Math.abs(width) > MAX_LENGTH) throw new Error(TOO_LONG)
  if (text === undefined) return undefined
  const length = Math.abs(width) + text.length - Array.from(text).length
  return width < 0 ? text.padStart(length, filler || ' ') : text.padEnd(length, filler || ' ')
}

/** The library's objects have no prototype, and its lists have more properties. */
function toPlainValue(value: unknown, spend: (size: number) => void): unknown {
  spend(typeof value === 'string' ? 5 + value.length : 5)
  if (Array.isArray(value)) return Array.from(value, (one) => toPlainValue(one, spend))
  if (!isPlainObject(value) || '_jsonata_lambda' in value || '_jsonata_function' in value) return value
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, toPlainValue(one, spend)]))
}
