// Records and configurations for every transformation of Kafka Connect.

export interface TransformCase {
  /** The class without its package. */
  readonly name: string
  readonly config: Readonly<Record<string, string>>
}

/** Keys and values as the text of JsonConverter, with a schema. */
const STRUCT = envelope(
  {
    type: 'struct',
    name: 'shop.Order',
    version: 2,
    optional: false,
    fields: [
      { field: 'id', type: 'int64', optional: false },
      { field: 'text', type: 'string', optional: true },
      { field: 'count', type: 'int32', optional: false, default: 5 },
      { field: 'small', type: 'int8', optional: true, default: 3 },
      { field: 'price', type: 'double', optional: false },
      { field: 'paid', type: 'boolean', optional: true },
      { field: 'raw', type: 'bytes', optional: true },
      { field: 'time', type: 'int64', optional: true, name: 'org.apache.kafka.connect.data.Timestamp', version: 1 },
      { field: 'day', type: 'int32', optional: false, name: 'org.apache.kafka.connect.data.Date', version: 1 },
      { field: 'when', type: 'string', optional: true },
      { field: 'unix', type: 'int64', optional: false },
      { field: 'tags', type: 'array', optional: true, items: { type: 'string', optional: false } },
      {
        field: 'address',
        type: 'struct',
        optional: true,
        fields: [
          { field: 'city', type: 'string', optional: false },
          { field: 'zip.code', type: 'int32', optional: true },
        ],
      },
    ],
  },
  {
    id: 9007199254740995n,
    text: '42',
    count: 70000,
    small: null,
    price: 12.75,
    paid: true,
    raw: 'AQID',
    time: 1700000000123,
    day: 19675,
    when: '2023-11-14 22:13:20',
    unix: 1700000000,
    tags: ['a', 'b'],
    address: { city: 'Bern', 'zip.code': 3000 },
  },
)

const PLAIN = envelope(null, {
  id: 7,
  text: '42',
  count: 70000,
  price: 12.75,
  paid: true,
  when: '2023-11-14 22:13:20',
  unix: 1700000000,
  nothing: null,
  tags: ['a', 'b'],
  address: { city: 'Bern', 'zip.code': 3000, more: { deep: 1 } },
})

const KEY = envelope({ type: 'string', optional: false }, 'key-1')
const HEADERS = [
  { key: 'trace', data: envelope({ type: 'string', optional: false }, 'abc') },
  { key: 'count', data: envelope({ type: 'int32', optional: false }, 1) },
  { key: 'trace', data: envelope({ type: 'string', optional: false }, 'def') },
]

const BASE = { topic: 'shop-orders', partition: 3, timestamp: 1_700_000_000_123, headers: HEADERS }

/** From a topic, and from a source; with and without a schema; and records whose values are not objects. */
export const records: readonly object[] = [
  { ...BASE, offset: 12, key: STRUCT, value: STRUCT },
  { ...BASE, offset: 12, key: PLAIN, value: PLAIN },
  { ...BASE, partition: null, timestamp: null, key: null, value: STRUCT, headers: [] },
  { ...BASE, offset: 12, key: KEY, value: envelope({ type: 'int64', optional: true }, 1_700_000_000) },
  { ...BASE, offset: 12, key: envelope(null, 5), value: envelope(null, '2023-11-14 22:13:20') },
  { ...BASE, offset: 12, key: KEY, value: null },
]

function envelope(schema: object | null, payload: unknown): string {
  return JSON.stringify({ schema, payload }, (_key, value: unknown) =>
    typeof value === 'bigint' ? (JSON as unknown as { rawJSON(text: string): object }).rawJSON(String(value)) : value,
  )
}

const both = (name: string, ...configs: Readonly<Record<string, string>>[]): TransformCase[] =>
  configs.flatMap((config) => ['Key', 'Value'].map((part) => ({ name: `${name}$${part}`, config })))
const one = (name: string, ...configs: Readonly<Record<string, string>>[]): TransformCase[] =>
  configs.map((config) => ({ name, config }))

const TIMES = ['string', 'unix', 'Date', 'Time', 'Timestamp']
const FORMAT = 'yyyy-MM-dd HH:mm:ss'

export const cases: readonly TransformCase[] = [
  ...both(
    'Cast',
    { spec: 'count:string,text:int16,paid:int32' },
    { spec: 'count:int8,price:int64,id:float64' },
    { spec: 'price:float32,text:float64,count:boolean' },
    { spec: 'time:int64,day:int32,raw:string' },
    { spec: 'time:string,day:string' },
    { spec: 'text:int8,nothing:string', 'replace.null.with.default': 'false' },
    { spec: 'when:int32' },
    { spec: 'string' },
    { spec: 'int32' },
    { spec: 'boolean' },
    { spec: 'int8,string' },
    { spec: 'count:nothing' },
    {},
  ),
  ...one('DropHeaders', { headers: 'trace' }, { headers: 'trace,count' }, {}),
  ...both(
    'ExtractField',
    { field: 'count' },
    { field: 'small', 'replace.null.with.default': 'false' },
    { field: 'address.city' },
    { field: 'address.city', 'field.syntax.version': 'V2' },
    { field: 'address.`zip.code`', 'field.syntax.version': 'V2' },
    { field: 'address.`zip', 'field.syntax.version': 'V2' },
    { field: 'missing' },
  ),
  ...one('Filter', {}),
  ...both('Flatten', {}, { delimiter: '_' }),
  ...both(
    'HeaderFrom',
    { fields: 'id,text', headers: 'a,b', operation: 'move' },
    { fields: 'count', headers: 'c', operation: 'copy' },
    { fields: 'count', headers: 'c,d', operation: 'copy' },
    { fields: 'missing', headers: 'c', operation: 'copy' },
    { fields: 'count', headers: 'c', operation: 'steal' },
  ),
  ...both('HoistField', { field: 'inside' }),
  ...both(
    'InsertField',
    { 'topic.field': 'kafka_topic', 'partition.field': 'kafka_partition!', 'offset.field': 'kafka_offset?' },
    { 'timestamp.field': 'written', 'static.field': 'origin!', 'static.value': 'shop' },
    { 'static.field': 'origin' },
    {},
  ),
  ...one(
    'InsertHeader',
    { header: 'new', 'value.literal': 'text' },
    { header: 'new', 'value.literal': '12' },
    { header: 'new' },
  ),
  ...one('InsertHeader', { header: 'new', 'value.literal': 'true' }, { header: 'new', 'value.literal': '2023-11-14' }),
  ...both(
    'MaskField',
    { fields: 'text,count,paid' },
    { fields: 'price,time,tags' },
    { fields: 'text', replacement: '***' },
    { fields: 'count', replacement: '99' },
    { fields: 'count', replacement: 'x' },
    { fields: 'raw' },
  ),
  ...one(
    'RegexRouter',
    { regex: 'shop-(.*)', replacement: 'new-$1' },
    { regex: 'order', replacement: 'x' },
    { regex: '(?<shop>.*)-.*', replacement: '${shop}.$0.\\$' },
    { regex: '.*', replacement: '$1' },
    { regex: '(', replacement: 'x' },
  ),
  ...both(
    'ReplaceField',
    { exclude: 'id,tags' },
    { include: 'id,text' },
    { renames: 'id:number,text:words', include: 'id,text' },
    { renames: 'id' },
    { exclude: 'id', 'replace.null.with.default': 'false' },
  ),
  ...both('SetSchemaMetadata', { 'schema.name': 'new', 'schema.version': '7' }, { 'schema.version': 'x' }, {}),
  ...both(
    'TimestampConverter',
    ...TIMES.map((type) => ({ field: 'time', 'target.type': type, format: FORMAT })),
    ...TIMES.map((type) => ({ field: 'when', 'target.type': type, format: FORMAT })),
    ...TIMES.map((type) => ({ field: 'unix', 'target.type': type, format: FORMAT, 'unix.precision': 'seconds' })),
    ...TIMES.map((type) => ({ 'target.type': type, format: FORMAT, 'unix.precision': 'seconds' })),
    { field: 'time', 'target.type': 'string', format: "EEE, d MMM yyyy hh:mm a 'o''clock' Z" },
    { field: 'time', 'target.type': 'string', format: "yyyy-DDD'T'HH:mm:ss.SSSXXX" },
    { field: 'time', 'target.type': 'unix', 'unix.precision': 'microseconds' },
    { field: 'time', 'target.type': 'string' },
    { field: 'time', 'target.type': 'year' },
  ),
  ...one('TimestampRouter', {}, { 'topic.format': '${timestamp}/${topic}', 'timestamp.format': 'yyyy-MM' }),
  ...one('ValueToKey', { fields: 'id,count' }, { fields: 'missing' }, {}),
  ...one('ValueToKey', { fields: 'id,address.city', 'field.syntax.version': 'V2' }),
]
