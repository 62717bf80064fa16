import { selectBranch } from '../avro/encode.ts'
import { decimalOf, timeUnitOf } from '../avro/logical.ts'
import type { Avro } from '../avro/types.ts'
import { wrapperOf } from '../avro/unions.ts'
import { type FieldType, INLINE_TAGS, type LogicalType, type Member, type Shape, tagsIn } from './shape.ts'

const cache = new WeakMap<Avro, Shape>()

export function avroShape(type: Avro): Shape {
  if (!cache.has(type)) cache.set(type, shapeOf(type))
  return cache.get(type)!
}

function shapeOf(type: Avro): Shape {
  if (type.kind === 'array') return { type: 'ARRAY', inner: () => [avroShape(type.items)] }
  if (type.kind === 'map') return { type: 'MAP', inner: () => [avroShape(type.values)] }
  if (type.kind === 'record') {
    let members: readonly Member[] | undefined
    const all = (): Member[] =>
      type.fields.map(({ name, aliases, props, type: inner }) => ({
        name,
        aliases,
        fullName: `${type.name}.${name}`,
        tags: tagsIn(props[INLINE_TAGS]),
        shape: avroShape(inner),
      }))
    return { type: 'RECORD', identity: type, members: () => (members ??= all()) }
  }
  if (type.kind !== 'union') {
    return {
      type: type.kind.toUpperCase() as FieldType,
      logicalType: logicalTypeOf(type),
      tags: tagsIn(type.props[INLINE_TAGS]),
    }
  }
  const isNullable = type.branches.some(({ kind }) => kind === 'null')
  const shapes = new Map(type.branches.map((branch) => [branch, { ...avroShape(branch), isNullable }]))
  return {
    type: 'COMBINED',
    inner: () => [...shapes.values()],
    wrappers: type.branches.flatMap((branch) => wrapperOf(type, branch) ?? []),
    choose(given) {
      const [branch, value] = selectBranch(type, given)
      return { shape: shapes.get(branch)!, value, wrapper: wrapperOf(type, branch) }
    },
  }
}

function logicalTypeOf(type: Avro): LogicalType | undefined {
  if (decimalOf(type) !== null) return { kind: 'decimal' }
  const isTimestamp = type.kind === 'long' && String(type.props['logicalType']).startsWith('timestamp-')
  const unit = isTimestamp ? timeUnitOf(type) : null
  return unit === null ? undefined : { kind: 'timestamp', nanosOf: (value) => BigInt(value as number) * unit[1] }
}
