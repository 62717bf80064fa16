/** Generates sample values for Protobuf schemas. */
import {
  ENUM,
  LABEL,
  MESSAGE,
  mapEntry,
  oneofOf,
  type ProtoField,
  type ProtoMessage,
  TYPES,
} from '../protobuf/descriptor.ts'
import type { ParsedProto } from '../protobuf/parse.ts'
import { bytesInJson, entryOf, fieldOf, type Maker, type Place, SampleDataError, TOP } from './maker.ts'
import { plausibleDecimal, plausibleLong, plausibleNumber, plausibleText, plausibleTime } from './plausible.ts'

/** Well-known types with constraints beyond their field types. */
const WELL_KNOWN: Readonly<Record<string, (maker: Maker, place: Place, field: ProtoField) => object>> = {
  '.google.protobuf.Timestamp': (maker, place) => {
    const ms = plausibleTime(maker, place)
    const seconds = Math.floor(ms / 1000)
    return { seconds, nanos: (ms - seconds * 1000) * 1_000_000 }
  },
  '.google.protobuf.Duration': (maker) => ({ seconds: maker.between(1, 3600) }),
  '.google.protobuf.Any': () => ({ type_url: 'type.googleapis.com/google.protobuf.Empty' }),
  '.google.type.Decimal': (maker, place) => ({ value: plausibleNumber(maker, place, false).toFixed(2) }),
  '.confluent.type.Decimal': (maker, place, { params = {} }) => {
    const [precision, scale] = [Number(params['precision'] ?? 9), Number(params['scale'] ?? 2)]
    return { value: bytesInJson(plausibleDecimal(maker, place, precision, scale)), precision, scale }
  },
}

/** Generates the file's first message, which `parsedText` encodes by default. */
export function protobufMaker(parsed: ParsedProto): (maker: Maker) => unknown {
  return (maker) => {
    const [first] = parsed.file.messageType
    if (first === undefined) throw new SampleDataError(TOP, 'needs a message, but the schema has none')
    return sampleMessage(maker, parsed, first, TOP)
  }
}

function sampleMessage(maker: Maker, parsed: ParsedProto, message: ProtoMessage, place: Place): object {
  const inside = maker.enter(place, [message], message.name)
  const isSmall = ({ type }: ProtoField): boolean => type !== MESSAGE || !maker.isFull(inside)
  const possible = message.field.filter((field) => field.label === LABEL.required || isSmall(field))
  const oneofs = Map.groupBy(possible, (field) => oneofOf(message, field))
  const chosen = new Set([...oneofs].flatMap(([name, fields]) => (name === null ? fields : [maker.oneOf(fields)])))
  const fields = possible.filter((field) => chosen.has(field) && !(field.proto3Optional === true && maker.skips()))
  return Object.fromEntries(
    fields.map((field) => [
      maker.copy(place, field.name),
      sampleField(maker, parsed, message, field, fieldOf(inside, field.name)),
    ]),
  )
}

function sampleField(
  maker: Maker,
  parsed: ParsedProto,
  message: ProtoMessage,
  field: ProtoField,
  place: Place,
): unknown {
  if (field.label !== LABEL.repeated) return single(maker, parsed, field, place)
  const places = Array.from({ length: maker.entries(place) }, (_, at) => entryOf(place, at))
  const [key, value] = mapEntry(message, field)?.field ?? []
  if (key === undefined) return places.map((one) => single(maker, parsed, field, one))
  return Object.fromEntries(places.map((one) => [single(maker, parsed, key, TOP), single(maker, parsed, value!, one)]))
}

function single(maker: Maker, parsed: ParsedProto, field: ProtoField, place: Place): unknown {
  maker.count(place)
  const { typeName = '' } = field
  if (field.type === ENUM) {
    const names = parsed.enumeration(typeName)!.value.map(({ name }) => name)
    const meaningful = names.filter((name) => !/(UNSPECIFIED|UNKNOWN)$/.test(name))
    return maker.copy(place, maker.oneOf(meaningful.length > 0 ? meaningful : names))
  }
  if (field.type === MESSAGE) {
    const message = parsed.message(typeName)!
    // The field inside a wrapper is always `value`, so the outer name says more.
    const isWrapper = /^\.google\.protobuf\.\w+Value$/.test(typeName) && message.field[0]?.name === 'value'
    if (isWrapper) return { value: single(maker, parsed, message.field[0]!, place) }
    return WELL_KNOWN[typeName]?.(maker, place, field) ?? sampleMessage(maker, parsed, message, place)
  }
  const type = TYPES[field.type]!
  if (type === 'string') return plausibleText(maker, place)
  if (type === 'bool') return maker.oneOf([true, false])
  if (type === 'bytes') return bytesInJson(maker.bytes(6))
  const number = type.endsWith('64') ? plausibleLong(maker, place) : plausibleNumber(maker, place, type.endsWith('32'))
  return /^(uint|fixed)/.test(type) ? Math.abs(number) : number
}
