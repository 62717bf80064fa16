import { isNumber } from '../functions/numbers.ts'
import { Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import {
  ANY,
  arrayOf,
  BOOLEAN,
  BYTES,
  commonType,
  findByName,
  isNumeric,
  itemOf,
  NUMBER,
  type SqlType,
  STRING,
  structOf,
} from './type.ts'

const MAX_DEPTH = 50

/** The type of sampled values. All numbers are exact decimals, because a later one may have a fraction. */
export function inferType(samples: readonly Value[], depth = 0): SqlType {
  const values = samples.filter((value) => value !== null)
  const [first] = values
  if (first === undefined || depth > MAX_DEPTH) return ANY
  if (values.every(isNumber)) return NUMBER
  if (values.every((value) => typeof value === 'string')) return STRING
  if (values.every((value) => typeof value === 'boolean')) return BOOLEAN
  if (values.every((value) => Buffer.isBuffer(value))) return BYTES
  if (values.every((value) => value instanceof Time)) return { kind: values[0]!.kind.toUpperCase() as 'TIME' }
  if (values.every((value) => Array.isArray(value))) return arrayOf(inferType(values.flat() as Value[], depth + 1))
  if (!values.every(isObject)) return ANY
  const fields = Map.groupBy(
    values.flatMap((value) => Object.entries(value)),
    ([name]) => name,
  )
  if (fields.size === 0) return ANY
  return structOf(
    Array.from(fields, ([name, all]) => ({
      name,
      type: inferType(
        all.map(([, value]) => value),
        depth + 1,
      ),
    })),
  )
}

/** A number gets its exact type if the schemas of all samples agree on one. */
export function refineType(sampled: SqlType, schemas: readonly SqlType[]): SqlType {
  if (sampled.kind === 'ARRAY') return arrayOf(refineType(sampled.item, schemas.map(itemOf)))
  if (sampled.kind === 'STRUCT') {
    const inner = (name: string): SqlType[] =>
      schemas.flatMap((one) => (one.kind === 'STRUCT' ? (findByName(one.fields, name)?.type ?? []) : itemOf(one)))
    return structOf(sampled.fields.map(({ name, type }) => ({ name, type: refineType(type, inner(name)) })))
  }
  return sampled === NUMBER && schemas.length > 0 && schemas.every(isNumeric) ? commonType(schemas)! : sampled
}
