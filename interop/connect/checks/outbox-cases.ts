// Changes of an outbox table, and configurations of Debezium's EventRouter for them.
import type { TransformCase } from './transform-cases.ts'

const column = (field: string, type: string, name?: string): object => ({ type, optional: true, name, field })

const row = (field: string): object => ({
  type: 'struct',
  optional: true,
  name: 'shop.outbox.Value',
  field,
  fields: [
    { type: 'string', optional: false, name: 'io.debezium.data.Uuid', version: 1, field: 'id' },
    column('aggregatetype', 'string'),
    column('aggregateid', 'string'),
    column('type', 'string'),
    column('payload', 'string', 'io.debezium.data.Json'),
    column('at', 'int64', 'io.debezium.time.MicroTimestamp'),
    column('n', 'int32'),
  ],
})

const SCHEMA = {
  type: 'struct',
  name: 'shop.outbox.Envelope',
  optional: false,
  fields: [row('after'), column('op', 'string'), column('ts_ms', 'int64')],
}

const ROW = { id: 'a-1', aggregatetype: 'order', aggregateid: '7', type: 'Paid', at: 1_700_000_000_123_456, n: 2 }
const BASE = { topic: 'shop.outbox', partition: null, timestamp: null, key: null, headers: [] }

function change(op: string, after: object | null): object {
  const payload = { after: after && { ...ROW, payload: '{"total":3}', ...after }, op, ts_ms: 9 }
  return { ...BASE, value: JSON.stringify({ schema: SCHEMA, payload }) }
}

export const records: readonly object[] = [
  change('c', {}),
  change('r', { aggregateid: null, at: null, n: null, payload: null }),
  change('u', {}),
  change('d', null),
  { ...BASE, value: null },
  { ...BASE, value: '{"schema":{"type":"int64","optional":false},"payload":1}' },
  change('c', { payload: ' ' }),
  change('c', { payload: '{"big":9007199254740993,"one":1.0,"no":null,"none":[],"in":{"ok":true,"tags":["a",null]}}' }),
  change('c', { payload: '{"lines":[{"id":1},{"id":2}],"grid":[[1],[2]]}' }),
  change('c', { payload: '{"mixed":[1,"a"]}' }),
  change('c', { payload: '{"cut":' }),
]

const MORE = 'table.fields.additional.placement'
const EXPAND = { 'table.expand.json.payload': 'true' }

export const cases: readonly TransformCase[] = [
  {},
  EXPAND,
  {
    ...EXPAND,
    'table.json.payload.null.behavior': 'optional_bytes',
    'table.json.payload.empty.array.behavior': 'optional_string',
  },
  { [MORE]: 'type:header:eventType,type:envelope,n:partition', 'table.field.event.schema.version': 'n' },
  { [MORE]: 'gone:header' },
  { [MORE]: 'gone:header,type:header', 'table.field.additional.missing': 'ignore' },
  { 'table.field.event.timestamp': 'at', 'table.field.event.key': 'n', 'table.op.invalid.behavior': 'fatal' },
  { 'table.field.event.payload': 'gone' },
  { 'route.tombstone.on.empty.payload': 'true', 'route.topic.replacement': '${routedByValue}.events' },
  { 'route.by.field': 'type', 'route.topic.regex': 'Sent' },
].map((config) => ({ name: 'io.debezium.transforms.outbox.EventRouter', config }))
