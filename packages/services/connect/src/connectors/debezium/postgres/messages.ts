/** The records for the messages that programs write into the log with `pg_logical_emit_message`. */
import type { SourceRecord } from '../../../connector.ts'
import { optional, type Schema, struct } from '../../../data/schema.ts'
import type { Fields } from '../../../data/values.ts'
import { type Checkpoint, TRANSACTION_SCHEMA } from '../envelope.ts'
import { createNameMatcher } from '../patterns.ts'
import { binaryType } from '../types.ts'
import type { PostgresConfig } from './config.ts'
import type { EmittedMessage } from './pgoutput.ts'
import { SOURCE_SCHEMA } from './source-info.ts'

const PREFIX_SCHEMA: Schema = { type: 'string', optional: true }
const namedStruct = (name: string, fields: Readonly<Record<string, Schema>>): Schema =>
  struct(fields, { name: `io.debezium.connector.postgresql.${name}`, version: 1 })
const MESSAGE_KEY_SCHEMA = namedStruct('MessageKey', { prefix: PREFIX_SCHEMA })

export type MessageRecords = (message: EmittedMessage, source: Fields, checkpoint: Checkpoint) => SourceRecord[]

export function messageRecords(config: PostgresConfig): MessageRecords {
  const included = config['message.prefix.include.list']
  const isIncluded = createNameMatcher(included)
  const isExcluded = createNameMatcher(config['message.prefix.exclude.list'])
  const { schema, read } = binaryType((text) => Buffer.from(text, 'latin1'), config)
  const valueSchema = namedStruct('MessageValue', {
    op: { type: 'string' },
    ts_ms: { type: 'int64', optional: true },
    source: SOURCE_SCHEMA,
    transaction: TRANSACTION_SCHEMA,
    message: namedStruct('Message', { prefix: PREFIX_SCHEMA, content: optional(schema) }),
  })
  const topic = `${config['topic.prefix']}.message`
  return ({ prefix, content }, source, checkpoint) => {
    if ((included.length > 0 && !isIncluded(prefix)) || isExcluded(prefix)) return []
    const value = { op: 'm', ts_ms: Date.now(), source, transaction: null, message: { prefix, content: read(content) } }
    return [{ topic, key: { prefix }, keySchema: MESSAGE_KEY_SCHEMA, value, valueSchema, ...checkpoint }]
  }
}
