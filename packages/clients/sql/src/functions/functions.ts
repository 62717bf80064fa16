import { bytesFunctions } from './bytes.ts'
import { collectionFunctions } from './collections.ts'
import { comparisonFunctions } from './comparisons.ts'
import type { SqlFunction } from './define.ts'
import { jsonFunctions } from './json-functions.ts'
import { mathFunctions } from './math.ts'
import { patternFunctions } from './patterns.ts'
import { stringFunctions } from './strings.ts'
import { timeFunctions } from './times.ts'

const functions: ReadonlyMap<string, SqlFunction> = new Map(
  Object.entries({
    ...stringFunctions,
    ...patternFunctions,
    ...bytesFunctions,
    ...jsonFunctions,
    ...mathFunctions,
    ...timeFunctions,
    ...collectionFunctions,
    ...comparisonFunctions,
  }),
)

/** Aliases from ksqlDB and other databases. */
const ALIASES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    upper: 'ucase',
    lower: 'lcase',
    substr: 'substring',
    ceiling: 'ceil',
    ifnull: 'coalesce',
    pow: 'power',
    length: 'len',
    timestamptostring: 'format_timestamp',
  }),
)

export function functionNamed(name: string): SqlFunction | undefined {
  return functions.get(ALIASES.get(name) ?? name)
}

/** The names that `show functions` lists, which exclude operators. */
export const functionNames: readonly string[] = [...functions.keys(), ...ALIASES.keys()]
  .concat('now', 'transform', 'filter', 'reduce')
  .filter((name) => /^\w+$/.test(name) && !['in', 'like', 'ilike', 'not', 'negative', 'array', 'map'].includes(name))
  .toSorted()
