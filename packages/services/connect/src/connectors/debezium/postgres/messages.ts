/** The records for the messages that programs write into the log with `pg_logical_emit_message`. */
import type { SourceRecord } from '../../../connector.ts'
import { optional, type Schema, struct } from '../../../data/schema.ts'
import type { Fields } from '../../../data/values.ts'
import { type Checkpoint, TRANSACTION } from '../envelope.ts'
import { anyOf } from '../patterns.ts'
import { binaryType } from '../types.ts'
import type { PostgresConfig } from './config.ts'
import type { EmittedMessage } from './pgoutput.ts'
import { SOURCE_SCHEMA } from './source-info.ts'

const PREFIX: Schema = { type: 'string', optional: true }
const named = (name: string, fields: Readonly<Record<string, Schema>>): Schema =>
  struct(fields, { name: `io.debezium.connector.postgresql.${name}`, version: 1 })
const KEY = named('MessageKey', { prefix: PREFIX })

export type MessageRecords = (message: EmittedMessage, source: Fields, checkpoint: Checkpoint) => SourceRecord[]

export function messageRecords(config: PostgresConfig): MessageRecords {
  const included = config['message.prefix.include.list']
  const isIncluded = anyOf(included)
  const isExcluded = anyOf(config['message.prefix.exclude.list'])
  const { schema, read } = binaryType((text) => Buffer.from(text, 'latin1'), config)
  const valueSchema = named('MessageValue', {
    op: { type: 'string' },
    ts_ms: { type: 'int64', optional: true },
    source: SOURCE_SCHEMA,
    transaction: TRANSACTION,
    message: named('Message', { prefix: PREFIX, content: optional(schema) }),
  })
  const topic = `${config['topic.prefix']}.message`
  return ({ prefix, content }, source, checkpoint) => {
    if ((included.length > 0 && !isIncluded(prefix)) || isExcluded(prefix)) return []
    const value = { op: 'm', ts_ms: Date.now(), source, transaction: null, message: { prefix, content: read(content) } }
    return [{ topic, key: { prefix }, keySchema: KEY, value, valueSchema, ...checkpoint }]
  }
}
