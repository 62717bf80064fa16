/** Shows the records of Kafka's coordinators as JSON. */
import { GROUP_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import {
  groupRecordTypes,
  interpret,
  messageSchema,
  ProtocolError,
  printJson,
  shareRecordTypes,
  transactionRecordTypes,
} from '@ottla/protocol'
import type { SchemaText } from '../record-types.ts'

interface RecordType {
  readonly id: number
  readonly key: { readonly name: string }
  readonly value: { readonly name: string }
}

const RECORD_TYPES_BY_TOPIC = new Map<string, readonly RecordType[]>([
  [GROUP_TOPIC, Object.values(groupRecordTypes)],
  [TRANSACTION_TOPIC, Object.values(transactionRecordTypes)],
  [SHARE_STATE_TOPIC, Object.values(shareRecordTypes)],
])

/**
 * Returns null for other topics, and for records of a newer Kafka. The key begins with the type, and the value with its
 * version.
 */
export function decodeInternalRecord(
  topic: string,
  record: { readonly key: Buffer | null; readonly value: Buffer | null },
  part: 'key' | 'value',
): SchemaText | null {
  const types = RECORD_TYPES_BY_TOPIC.get(topic)
  const { key, [part]: bytes } = record
  if (types === undefined || key === null || bytes === null || key.length < 2 || bytes.length < 2) return null
  const name = types.find(({ id }) => id === key.readInt16BE(0))?.[part].name
  const schema = name === undefined ? null : messageSchema(name)
  if (schema === null) return null
  try {
    const { json } = interpret(schema, bytes.subarray(2), part === 'key' ? 0 : bytes.readInt16BE(0))
    return { schema: `Kafka format ${name!}`, text: printJson(json) }
  } catch (error) {
    if (error instanceof ProtocolError) return null
    throw error
  }
}
