import { SqlError } from '../errors.ts'
import { aggregateNames } from './aggregates.ts'
import { bytesFunctions } from './bytes.ts'
import { collectionFunctions } from './collections.ts'
import { comparisonFunctions } from './comparisons.ts'
import type { SqlFunction } from './define.ts'
import { jsonFunctions } from './json-functions.ts'
import { mathFunctions } from './math.ts'
import { patternFunctions } from './patterns.ts'
import type { FunctionType } from './reference/entry.ts'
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

export function canonicalName(name: string): string {
  return ALIASES.get(name) ?? name
}

export function findFunction(name: string): SqlFunction | undefined {
  return functions.get(canonicalName(name))
}

/** The names of the scalar functions, which exclude operators. */
export const functionNames: readonly string[] = [...functions.keys(), ...ALIASES.keys()]
  .concat('now', 'transform', 'filter', 'reduce')
  .filter((name) => /^\w+$/.test(name) && !['in', 'like', 'ilike', 'not', 'negative', 'array', 'map'].includes(name))
  .toSorted()

const NAMES_BY_TYPE = { SCALAR: functionNames, AGGREGATE: aggregateNames, TABLE: ['cube_explode', 'explode'] }

/** The result of `show functions`. */
export const listedFunctions: readonly { readonly name: string; readonly type: FunctionType }[] = (
  ['SCALAR', 'AGGREGATE', 'TABLE'] as const
).flatMap((type) => NAMES_BY_TYPE[type].map((name) => ({ name: name.toUpperCase(), type })))

export function unknownFunctionError(name: string, position: number): SqlError {
  const similar = [...functionNames, ...aggregateNames].filter((candidate) => candidate.startsWith(name.slice(0, 2)))
  const advice = similar.length === 0 ? '' : ` Similar functions: ${similar.join(', ')}.`
  return new SqlError(`function ${name} does not exist.${advice} List functions with SHOW FUNCTIONS`, position)
}
