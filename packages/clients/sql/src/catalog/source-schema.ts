/** Validates a `Source` from a topic that others may be able to write. */
import * as v from 'valibot'
import { PRIMITIVE_KINDS, type SqlType } from '../types/type.ts'
import { FORMATS, type Source } from './source.ts'

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const flag = v.exactOptional(v.boolean())
const text = v.exactOptional(v.string())
const isOpen = v.exactOptional(v.literal(true))

const type: v.GenericSchema<SqlType> = v.lazy(() => anyType)
const anyType = v.variant('kind', [
  v.object({ kind: v.picklist([...PRIMITIVE_KINDS, 'ANY']), storedAs: text, isOpen }),
  v.object({ kind: v.literal('DECIMAL'), precision: v.exactOptional(count), scale: v.exactOptional(v.number()) }),
  v.object({ kind: v.literal('ARRAY'), item: type }),
  v.object({ kind: v.literal('MAP'), key: type, item: type }),
  v.object({ kind: v.literal('STRUCT'), fields: v.array(v.object({ name: v.string(), type })), isOpen }),
])

const encoding = v.object({
  format: v.picklist(FORMATS),
  isAssumed: flag,
  delimiter: text,
  isUnwrapped: flag,
  isRecord: flag,
  isEnvelope: flag,
  schemaName: text,
  schemaId: v.exactOptional(count),
  nulls: v.exactOptional(v.picklist(['lost', 'optional', 'wrapper'])),
})

export const SourceSchema: v.GenericSchema<Source> = v.object({
  name: v.string(),
  kind: v.picklist(['stream', 'table']),
  topic: v.string(),
  columns: v.array(v.object({ name: v.string(), type, role: v.picklist(['key', 'value', 'header']), header: text })),
  key: encoding,
  value: encoding,
  window: v.nullable(v.object({ type: v.picklist(['tumbling', 'hopping', 'session']), sizeMs: count })),
  timestamp: v.nullable(v.object({ column: v.string(), pattern: v.nullable(v.string()) })),
  isReadOnly: v.boolean(),
  isCaptured: flag,
  keepsCaptureTimes: flag,
  baseline: v.exactOptional(v.object({ type, schemaId: v.optional(count), recordTime: v.optional(v.number()) })),
  isDeduplicated: flag,
  statement: v.string(),
})
