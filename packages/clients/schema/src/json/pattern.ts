import { LruCache } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { SchemaError } from '../format.ts'
import { STEP_WORK, spendWork } from '../work.ts'
import { compileLookahead, hasLookahead } from './lookahead.ts'

type CompiledPattern = Pick<Pattern, 'instructions' | 'isFoundIn'>

/** Limits both a single pattern and the whole cache. */
const MAX_INSTRUCTIONS = 100_000
/** The work for compiling one instruction. */
const COMPILE_WORK = 2 * STEP_WORK
const FAILURE_WORK = 500_000
/** Small patterns count as this many instructions, which bounds their number. */
const MIN_CACHED_SIZE = 100
const cache = new LruCache<string, CompiledPattern>({
  maxSize: MAX_INSTRUCTIONS,
  sizeOf: ({ instructions }) => Math.max(MIN_CACHED_SIZE, instructions),
})

/** True if a part of the string matches. Throws SchemaError for backreferences and lookbehind. */
export function matches(source: string, text: string): boolean {
  const pattern = cache.get(source) ?? compilePattern(source)
  spendWork(STEP_WORK + text.length * pattern.instructions)
  return pattern.isFoundIn(text)
}

/** JSON Schema has the syntax of JavaScript, in which `\u00e9` is a character. */
function toRe2Syntax(source: string): string {
  return source.replaceAll(
    /\\(?:u(?:([\da-fA-F]{4})|\{([\da-fA-F]{1,6})\})|.)/gs,
    (all, short?: string, long?: string) => ((short ?? long) === undefined ? all : `\\x{${short ?? long}}`),
  )
}

function compilePattern(source: string): CompiledPattern {
  let pattern: CompiledPattern
  try {
    pattern = hasLookahead(source)
      ? { instructions: source.length, isFoundIn: compileLookahead(source) }
      : new Pattern(toRe2Syntax(source), { maxInstructions: MAX_INSTRUCTIONS })
  } catch (error) {
    // Failures are not cached, and a rule can ignore them and try again.
    spendWork(FAILURE_WORK + STEP_WORK * source.length)
    throw new SchemaError(
      'INVALID_SCHEMA',
      `the pattern ${source.slice(0, 80)} is not supported: ${(error as Error).message}`,
    )
  }
  cache.set(source, pattern)
  spendWork(COMPILE_WORK * pattern.instructions)
  return pattern
}
