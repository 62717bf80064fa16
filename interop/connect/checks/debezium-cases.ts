// Records of Debezium, and configurations of its transformations for them.
import type { TransformCase } from './transform-cases.ts'

const row = (field: string): object => ({
  type: 'struct',
  optional: true,
  name: 'shop.public.goods.Value',
  field,
  fields: [
    { field: 'id', type: 'int32', optional: false },
    { field: 'name', type: 'string', optional: true, default: 'none' },
    { field: 'price', type: 'double', optional: true },
  ],
})

const SCHEMA = {
  type: 'struct',
  name: 'shop.public.goods.Envelope',
  version: 2,
  optional: false,
  fields: [
    row('before'),
    row('after'),
    {
      type: 'struct',
      optional: false,
      name: 'io.debezium.connector.postgresql.Source',
      field: 'source',
      fields: [
        { field: 'version', type: 'string', optional: false },
        { field: 'connector', type: 'string', optional: false },
        { field: 'ts_ms', type: 'int64', optional: false },
        { field: 'table', type: 'string', optional: false },
        { field: 'lsn', type: 'int64', optional: true },
      ],
    },
    { field: 'op', type: 'string', optional: false },
    { field: 'ts_ms', type: 'int64', optional: true },
  ],
}

const OLD = { id: 1, name: 'cup', price: 2.5 }
const NEW = { id: 1, name: null, price: 3 }
const SOURCE = { version: '3.4.3.Final', connector: 'postgresql', ts_ms: 5, table: 'goods', lsn: null }

const KEY = JSON.stringify({
  schema: {
    type: 'struct',
    optional: false,
    name: 'shop.public.goods.Key',
    fields: [{ field: 'id', type: 'int32', optional: false }],
  },
  payload: { id: 1 },
})

const change = (op: string, before: unknown, after: unknown, schema: unknown): object => ({
  topic: 'shop.public.goods',
  partition: null,
  timestamp: null,
  headers: [{ key: 'trace', data: '{"schema":{"type":"string","optional":false},"payload":"abc"}' }],
  key: KEY,
  value: op === '' ? null : JSON.stringify({ schema, payload: { before, after, source: SOURCE, op, ts_ms: 7 } }),
})

export const records: readonly object[] = [SCHEMA, null].flatMap((schema) => [
  change('r', null, OLD, schema),
  change('c', null, OLD, schema),
  change('u', OLD, NEW, schema),
  change('d', OLD, null, schema),
  change('', null, null, schema),
  change('t', null, null, schema),
])

const ADDED = { 'add.fields': 'op,table,lsn,source.ts_ms,source.table:from', 'add.headers': 'op,source.version:by' }

const unwrapping = [
  {},
  ...['drop', 'tombstone', 'rewrite', 'rewrite-with-tombstone', 'delete-to-tombstone', 'burn'].map((mode) => ({
    'delete.tombstone.handling.mode': mode,
  })),
  ADDED,
  { ...ADDED, 'delete.tombstone.handling.mode': 'rewrite-with-tombstone' },
  { 'replace.null.with.default': 'false', 'delete.tombstone.handling.mode': 'rewrite' },
  { ...ADDED, 'delete.tombstone.handling.mode': 'rewrite', 'add.fields.prefix': 'x_', 'add.headers.prefix': '' },
  { 'route.by.field': 'name' },
  { 'route.by.field': 'name', 'delete.tombstone.handling.mode': 'rewrite' },
].map((config) => ({ name: 'io.debezium.transforms.ExtractNewRecordState', config }))

const SHARDS = { 'topic.regex': '(.*)\\.public\\.(.*)', 'topic.replacement': 'all-$2' }

const routing = [
  { ...SHARDS, 'key.enforce.uniqueness': 'false', 'schema.name.adjustment.mode': 'avro' },
  { ...SHARDS, 'key.field.name': 'shard', 'key.field.regex': '(\\w+)\\..*', 'key.field.replacement': '$1' },
  { ...SHARDS, 'key.field.regex': 'other', 'key.field.replacement': 'x' },
  { ...SHARDS, 'key.field.regex': '.*' },
  { ...SHARDS, 'topic.regex': 'goods' },
  {},
].map((config) => ({ name: 'io.debezium.transforms.ByLogicalTableRouter', config }))

export const cases: readonly TransformCase[] = [
  ...unwrapping,
  ...routing,
  { name: 'io.debezium.transforms.ToLogicalTopicRouter', config: SHARDS },
]
