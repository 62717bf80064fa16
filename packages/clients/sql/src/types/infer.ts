import { SqlError } from '../errors.ts'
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
const MAX_SHAPE_BYTES = 32 * 1024 * 1024
/** The estimated memory of a `Shape`. */
const SHAPE_BYTES = 200

/** What the values at one path have in common. */
interface Shape {
  /** null until a value is not null, and `ANY` once they disagree. */
  type: SqlType | 'array' | 'object' | null
  /** The fields of objects. The items of arrays have the empty name. */
  children: Map<string, Shape> | null
}

/**
 * Infers the type of sampled values without retaining them. All numbers are exact decimals, because a later one may
 * have a fraction.
 */
export class TypeInference {
  readonly #root: Shape = { type: null, children: null }
  #bytes = 0

  get type(): SqlType {
    return typeOfShape(this.#root)
  }

  /** Throws SqlError if the values have too many distinct fields. */
  add(value: Value): void {
    this.#merge(this.#root, value, 0)
  }

  #merge(shape: Shape, value: Value, depth: number): void {
    if (value === null || depth > MAX_DEPTH) return
    const type = shallowTypeOf(value)
    shape.type ??= type
    if (familyOf(shape.type) !== familyOf(type)) {
      shape.type = ANY
    } else if (Array.isArray(value)) {
      const items = this.#childOf(shape, '')
      for (const item of value as Value[]) this.#merge(items, item, depth + 1)
    } else if (isObject(value)) {
      for (const name of Object.keys(value)) this.#merge(this.#childOf(shape, name), value[name]!, depth + 1)
    }
  }

  #childOf(parent: Shape, name: string): Shape {
    parent.children ??= new Map()
    const known = parent.children.get(name)
    if (known !== undefined) return known
    this.#bytes += SHAPE_BYTES + 2 * name.length
    if (this.#bytes > MAX_SHAPE_BYTES) {
      throw new SqlError('the records have too many fields to infer columns. Declare them with "create stream"')
    }
    const child: Shape = { type: null, children: null }
    parent.children.set(name, child)
    return child
  }
}

function shallowTypeOf(value: Value): NonNullable<Shape['type']> {
  if (isNumber(value)) return NUMBER
  if (typeof value === 'string') return STRING
  if (typeof value === 'boolean') return BOOLEAN
  if (Buffer.isBuffer(value)) return BYTES
  if (value instanceof Time) return { kind: value.kind.toUpperCase() as 'TIME' }
  if (Array.isArray(value)) return 'array'
  return isObject(value) ? 'object' : ANY
}

function familyOf(type: NonNullable<Shape['type']>): string {
  return typeof type === 'string' ? type : type.kind
}

function typeOfShape({ type, children }: Shape): SqlType {
  if (typeof type !== 'string') return type ?? ANY
  if (children === null) return ANY
  if (type === 'array') return arrayOf(typeOfShape(children.get('')!))
  return structOf(Array.from(children, ([name, child]) => ({ name, type: typeOfShape(child) })))
}

/** A number gets its exact type if the schemas of all samples agree on one. */
export function refineType(sampled: SqlType, schemas: readonly SqlType[]): SqlType {
  if (sampled.kind === 'ARRAY') return arrayOf(refineType(sampled.item, schemas.map(itemOf)))
  if (sampled.kind === 'STRUCT') {
    const inner = (name: string): SqlType[] =>
      schemas.flatMap((schema) =>
        schema.kind === 'STRUCT' ? (findByName(schema.fields, name)?.type ?? []) : itemOf(schema),
      )
    return structOf(sampled.fields.map(({ name, type }) => ({ name, type: refineType(type, inner(name)) })))
  }
  return sampled === NUMBER && schemas.length > 0 && schemas.every(isNumeric) ? commonType(schemas)! : sampled
}
