import { fromDefault } from '../avro/defaults.ts'
import { decimalOf, timeUnitByName, timeUnitOf } from '../avro/logical.ts'
import { type Avro, type Enum, type RecordType, shortName, type Union } from '../avro/types.ts'
import { ENUM, FIXED_SIZE, LogicalType, UNION } from './connect-schema.ts'
import { annotate, type DataType, Expansion, narrowInteger } from './data-type.ts'
import { AVRO_LOGICAL_TYPES, MAP_ENTRY_NAME } from './to-avro.ts'

const DEFAULT_NAME_PATTERN = /^io\.confluent\.connect\.avro\.ConnectDefault\d*$/
const RENAMED_TYPES = { int: 'int32', long: 'int64', fixed: 'bytes' } as const

export function fromAvro(avro: Avro, maxTypes: number): DataType {
  return typeOf(avro, new Expansion(maxTypes))
}

function typeOf(avro: Avro, expansion: Expansion): DataType {
  expansion.count()
  if (avro.kind === 'union') return unionOf(avro, expansion)
  const { props } = avro
  const logicalName = Object.keys(AVRO_LOGICAL_TYPES).find((name) => AVRO_LOGICAL_TYPES[name] === props['logicalType'])
  const digits = {
    scale: String(Number(props['scale'] ?? 0)),
    'connect.decimal.precision': String(Number(props['precision'])),
  }
  const isPlainTime = avro.kind === 'long' && logicalName === undefined && timeUnitByName(props['logicalType']) !== null
  const type = { ...structureOf(avro, expansion), logical: logicalTypeOf(avro) }
  return annotate(type, {
    name: props['connect.name'] ?? logicalName,
    avroLogicalType: isPlainTime ? props['logicalType'] : null,
    version: props['connect.version'] ?? (logicalName === undefined ? null : 1),
    parameters: props['connect.parameters'] ?? (logicalName === LogicalType.decimal ? digits : null),
  })
}

function logicalTypeOf(avro: Avro): DataType['logical'] {
  const decimal = decimalOf(avro)
  if (decimal !== null) return { kind: 'decimal', ...decimal }
  const kind = timeUnitOf(avro)?.[0]
  return kind && { kind }
}

function structureOf(avro: Exclude<Avro, Union>, expansion: Expansion): DataType {
  if (avro.kind === 'record') return expansion.expand(avro, () => recordOf(avro, expansion))
  if (avro.kind === 'map') return { kind: 'map', keys: { kind: 'string' }, values: typeOf(avro.values, expansion) }
  if (avro.kind === 'array') {
    const { items } = avro
    const isMap =
      items.kind === 'record' && (items.name === MAP_ENTRY_NAME || items.props['connect.internal.type'] === 'MapEntry')
    return { kind: 'array', items: typeOf(items, expansion), isMap }
  }
  if (avro.kind === 'enum') return enumCache.get(avro) ?? enumOf(avro)
  const { kind, props } = avro
  return {
    kind:
      kind === 'int' || kind === 'long' || kind === 'fixed'
        ? narrowInteger(RENAMED_TYPES[kind], props['connect.type'])
        : kind,
  }
}

/** A large enum can be used thousands of times. */
const enumCache = new WeakMap<Enum, DataType>()

function enumOf(avro: Enum): DataType {
  const symbols = Object.fromEntries(avro.symbols.map((symbol) => [`${ENUM}.${symbol}`, symbol]))
  const type = annotate({ kind: 'string' }, { name: avro.name, parameters: { [ENUM]: avro.name, ...symbols } })
  enumCache.set(avro, type)
  return type
}

function recordOf(record: RecordType, expansion: Expansion): DataType {
  const fields = record.fields.map(({ name, type, doc, default: fallback = null }) => ({
    name,
    type: annotate(typeOf(type, expansion), {
      doc,
      default: fallback === null ? null : () => fromDefault(type, fallback),
    }),
  }))
  return annotate({ kind: 'struct', fields }, { name: DEFAULT_NAME_PATTERN.test(record.name) ? null : record.name })
}

function unionOf(union: Union, expansion: Expansion): DataType {
  const branches = union.branches.filter(({ kind }) => kind !== 'null')
  const optional = branches.length < union.branches.length || null
  if (branches.length === 1) return annotate(typeOf(branches[0]!, expansion), { optional })
  const names = branches.map((branch) => ('name' in branch ? branch.name : branch.kind))
  const areShortNamesUnique = new Set(names.map(shortName)).size === names.length
  const fields = branches.map((branch, index) => {
    const type = typeOf(branch, expansion)
    const parameters =
      branch.kind === 'fixed' ? { ...type.annotations?.parameters, [FIXED_SIZE]: `${branch.size}` } : null
    return {
      name: areShortNamesUnique ? shortName(names[index]!) : names[index]!,
      type: annotate(type, { optional: true, parameters }),
    }
  })
  return annotate({ kind: 'union', fields, source: union }, { name: UNION, optional })
}
