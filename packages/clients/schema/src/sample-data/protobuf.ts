/** Generates sample values for Protobuf schemas. */

import {
  LABEL,
  mapEntry,
  oneofOf,
  type ProtoField,
  type ProtoMessage,
  TYPE_ENUM,
  TYPE_MESSAGE,
  TYPE_NAMES,
} from '../protobuf/descriptor.ts'
import type { ParsedProto } from '../protobuf/parse.ts'
import { messageNamed } from '../serde/encode.ts'
import { plausibleDecimal, plausibleLong, plausibleNumber, plausibleText, plausibleTime } from './plausible.ts'
import {
  bytesInJson,
  entryPosition,
  fieldPosition,
  type Position,
  ROOT,
  SampleDataError,
  type Sampler,
} from './sampler.ts'

/** Well-known types with constraints beyond their field types. */
const WELL_KNOWN_GENERATORS: Readonly<
  Record<string, (sampler: Sampler, position: Position, field: ProtoField) => object>
> = {
  '.google.protobuf.Timestamp': (sampler, position) => {
    const ms = plausibleTime(sampler, position)
    const seconds = Math.floor(ms / 1000)
    return { seconds, nanos: (ms - seconds * 1000) * 1_000_000 }
  },
  '.google.protobuf.Duration': (sampler) => ({ seconds: sampler.between(1, 3600) }),
  '.google.protobuf.Any': () => ({ type_url: 'type.googleapis.com/google.protobuf.Empty' }),
  '.google.type.Decimal': (sampler, position) => ({ value: plausibleNumber(sampler, position, false).toFixed(2) }),
  '.confluent.type.Decimal': (sampler, position, { params = {} }) => {
    const precision = Number(params['precision'] ?? 9)
    const scale = Number(params['scale'] ?? 2)
    return { value: bytesInJson(plausibleDecimal(sampler, position, precision, scale)), precision, scale }
  },
}

/** Like `encodeJsonText`, uses the file's first message unless one is named. */
export function protobufGenerator(parsed: ParsedProto, messageName?: string): (sampler: Sampler) => unknown {
  const found = messageNamed(parsed.file.messageType, messageName)
  return (sampler) => {
    if (found === undefined) {
      throw new SampleDataError(
        ROOT,
        `needs a message, but the schema has none${messageName ? ` named ${messageName}` : ''}`,
      )
    }
    return sampleMessage(sampler, parsed, found.message, ROOT)
  }
}

function sampleMessage(sampler: Sampler, parsed: ParsedProto, message: ProtoMessage, position: Position): object {
  const inside = sampler.enter(position, [message], message.name)
  const isSmall = ({ type }: ProtoField): boolean => type !== TYPE_MESSAGE || !sampler.isFull(inside)
  const possible = message.field.filter((field) => field.label === LABEL.required || isSmall(field))
  const oneofs = Map.groupBy(possible, (field) => oneofOf(message, field))
  const chosen = new Set([...oneofs].flatMap(([name, fields]) => (name === null ? fields : [sampler.oneOf(fields)])))
  const fields = possible.filter(
    (field) => chosen.has(field) && !(field.proto3Optional === true && sampler.shouldOmit()),
  )
  return Object.fromEntries(
    fields.map((field) => [
      sampler.copy(position, field.name),
      sampleField(sampler, parsed, message, field, fieldPosition(inside, field.name)),
    ]),
  )
}

function sampleField(
  sampler: Sampler,
  parsed: ParsedProto,
  message: ProtoMessage,
  field: ProtoField,
  position: Position,
): unknown {
  if (field.label !== LABEL.repeated) return sampleElement(sampler, parsed, field, position)
  const positions = Array.from({ length: sampler.entries(position) }, (_, index) => entryPosition(position, index))
  const [key, value] = mapEntry(message, field)?.field ?? []
  if (key === undefined) return positions.map((position) => sampleElement(sampler, parsed, field, position))
  return Object.fromEntries(
    positions.map((position) => [
      sampleElement(sampler, parsed, key, ROOT),
      sampleElement(sampler, parsed, value!, position),
    ]),
  )
}

function sampleElement(sampler: Sampler, parsed: ParsedProto, field: ProtoField, position: Position): unknown {
  sampler.count(position)
  const { typeName = '' } = field
  if (field.type === TYPE_ENUM) {
    const names = parsed.enumeration(typeName)!.value.map(({ name }) => name)
    const meaningful = names.filter((name) => !/(UNSPECIFIED|UNKNOWN)$/.test(name))
    return sampler.copy(position, sampler.oneOf(meaningful.length > 0 ? meaningful : names))
  }
  if (field.type === TYPE_MESSAGE) {
    const message = parsed.message(typeName)!
    // The field inside a wrapper is always `value`, so the outer name says more.
    const isWrapper = /^\.google\.protobuf\.\w+Value$/.test(typeName) && message.field[0]?.name === 'value'
    if (isWrapper) return { value: sampleElement(sampler, parsed, message.field[0]!, position) }
    return (
      WELL_KNOWN_GENERATORS[typeName]?.(sampler, position, field) ?? sampleMessage(sampler, parsed, message, position)
    )
  }
  const type = TYPE_NAMES[field.type]!
  if (type === 'string') return plausibleText(sampler, position)
  if (type === 'bool') return sampler.oneOf([true, false])
  if (type === 'bytes') return bytesInJson(sampler.bytes(6))
  const number = type.endsWith('64')
    ? plausibleLong(sampler, position)
    : plausibleNumber(sampler, position, type.endsWith('32'))
  return /^(uint|fixed)/.test(type) ? Math.abs(number) : number
}
