import { boolean, list, string } from '../../config/key.ts'
import { noEffect, type OtherSettings } from '../../config/other-settings.ts'
import type { ConfigDefOf } from '../../config/read.ts'

export interface OutboxConfig {
  readonly 'table.field.event.id': string
  readonly 'table.field.event.key': string
  readonly 'table.field.event.payload': string
  readonly 'table.field.event.timestamp': string | null
  readonly 'table.field.event.schema.version': string | null
  readonly 'table.fields.additional.placement': readonly string[]
  readonly 'table.field.additional.missing': string
  readonly 'table.fields.additional.error.on.missing': boolean
  readonly 'table.op.invalid.behavior': string
  readonly 'table.expand.json.payload': boolean
  readonly 'table.json.payload.null.behavior': string
  readonly 'table.json.payload.empty.array.behavior': string
  readonly 'field.name.adjustment.mode': string
  readonly 'route.by.field': string
  readonly 'route.topic.regex': string
  readonly 'route.topic.replacement': string
  readonly 'route.tombstone.on.empty.payload': boolean
}

const choice = (doc: string, ...oneOf: readonly string[]) => string(doc, { default: oneOf[0]!, oneOf })

export const outboxConfig: ConfigDefOf<OutboxConfig> = {
  'table.field.event.id': string('The column for the header `id`.', { default: 'id' }),
  'table.field.event.key': string('The column for the key.', { default: 'aggregateid' }),
  'table.field.event.payload': string('The column for the value.', { default: 'payload' }),
  'table.field.event.timestamp': string('The column for the timestamp. Default: `ts_ms` of the change.', {
    default: null,
  }),
  'table.field.event.schema.version': string('The column with the version of the schema of an envelope.', {
    default: null,
  }),
  'table.fields.additional.placement': list(
    'More columns, each as `COLUMN:PLACE` or `COLUMN:PLACE:NAME`. The places are `header`, `envelope` and `partition`.',
    {
      default: [],
      check: (all: readonly string[]) =>
        all.every((one) => /^[^:]+:(header|envelope|partition)(:[^:]+)?$/i.test(one))
          ? null
          : 'Write COLUMN:PLACE or COLUMN:PLACE:NAME, with the place header, envelope or partition',
    },
  ),
  'table.field.additional.missing': choice('What happens if the table lacks such a column.', 'error', 'ignore'),
  'table.fields.additional.error.on.missing': boolean('The legacy form of `table.field.additional.missing`.', {
    default: true,
    importance: 'LOW',
  }),
  'table.op.invalid.behavior': choice(
    'An update is skipped with a line in the log, or it is `fatal`.',
    'warn',
    'error',
    'fatal',
  ),
  'table.expand.json.payload': boolean('Whether a payload with JSON becomes a struct.', { default: false }),
  'table.json.payload.null.behavior': choice('What a null in it becomes.', 'ignore', 'optional_bytes'),
  'table.json.payload.empty.array.behavior': choice('What an empty array in it becomes.', 'ignore', 'optional_string'),
  'field.name.adjustment.mode': choice('How its names are made valid for Avro.', 'none', 'avro', 'avro_unicode'),
  'route.by.field': string('The column that decides the topic.', { default: 'aggregatetype' }),
  'route.topic.regex': string('A pattern for its value.', { default: '(?<routedByValue>.*)' }),
  'route.topic.replacement': string('The topic if this pattern matches.', { default: 'outbox.event.${routedByValue}' }),
  'route.tombstone.on.empty.payload': boolean('Whether an empty payload becomes a tombstone.', { default: false }),
}

export const otherOutboxSettings: readonly OtherSettings[] = [
  noEffect('Debezium does not use it either. Name the column in `table.fields.additional.placement`.', [
    'table.field.event.type',
  ]),
  noEffect('The worker makes no spans, as Debezium without OpenTelemetry.', ['tracing.*']),
]
