import { castFunctions } from './casts.ts'
import type { SqlFunction } from './define.ts'
import { numberFunctions } from './numbers.ts'
import { otherFunctions } from './other.ts'
import { textFunctions } from './text.ts'
import { timeFunctions } from './times.ts'

const functions: ReadonlyMap<string, SqlFunction> = new Map(
  Object.entries({ ...textFunctions, ...numberFunctions, ...timeFunctions, ...castFunctions, ...otherFunctions }),
)

/** The names that some people know from other databases. */
const ALIASES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    ucase: 'upper',
    lcase: 'lower',
    substr: 'substring',
    ceiling: 'ceil',
    ifnull: 'coalesce',
    pow: 'power',
    len: 'length',
    bigint_from_bytes: 'int_from_bytes',
  }),
)

export function functionNamed(name: string): SqlFunction | undefined {
  return functions.get(ALIASES.get(name) ?? name)
}

/** Without operators. */
export const functionNames: readonly string[] = [...functions.keys(), 'now']
  .filter((name) => /^\w+$/.test(name) && !['in', 'like', 'ilike', 'not', 'negative'].includes(name))
  .toSorted()
