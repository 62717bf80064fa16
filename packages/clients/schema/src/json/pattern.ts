import { RE2JS } from 're2js'
import { SchemaError } from '../format.ts'

const MAX_KNOWN = 1000
/** For one pattern, and for all known patterns together. RE2 needs some hundred bytes for each step. */
const MAX_STEPS = 100_000
const TOKEN =
  /\\Q.*?(?:\\E|$)|\\x\{\w+\}|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]?|\(\?[\w-]*\)|\{\d+(?:,\d*)?\}|./gs
const known = new Map<string, RE2JS>()
let knownSteps = 0

/**
 * True if a part of the text matches. RE2 needs linear time. With the patterns of JavaScript, a schema could stop the
 * process. Throws SchemaError for patterns that RE2 does not have, for example with `(?=`.
 */
export function matches(pattern: string, text: string): boolean {
  let compiled = known.get(pattern)
  if (compiled === undefined) {
    const steps = stepsOf(pattern)
    if (steps > MAX_STEPS) throw new SchemaError(`the pattern ${pattern.slice(0, 80)} is too long or repeats too much`)
    try {
      compiled = RE2JS.compile(pattern)
    } catch {
      throw new SchemaError(`the pattern ${pattern} is not supported`)
    }
    if (known.size >= MAX_KNOWN || knownSteps + steps > MAX_STEPS) {
      known.clear()
      knownSteps = 0
    }
    knownSteps += steps
    known.set(pattern, compiled)
  }
  return compiled.matcher(text).find()
}

/** Estimates the size of the compiled pattern. RE2 makes 1000 copies of a part with `{1000}`. */
function stepsOf(pattern: string): number {
  const groupStarts: number[] = []
  let [steps, lastPart] = [0, 0]
  for (const [token] of pattern.matchAll(TOKEN)) {
    if (token === '(') groupStarts.push(steps++)
    else if (token === ')') lastPart = ++steps - (groupStarts.pop() ?? 0)
    else if (/^\{\d/.test(token)) {
      const copies = Math.max(1, ...token.slice(1, -1).split(',').map(Number))
      steps += lastPart * (copies - 1)
      lastPart *= copies
    } else {
      steps += token.startsWith('\\Q') ? token.length : 1
      // These tokens are no parts, so a repetition after them counts for the part before them.
      if (!/^(?:\(\?|\\Q\\E|[*+?])/.test(token)) lastPart = 1
    }
    if (steps > MAX_STEPS) break
  }
  return steps
}
