import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { Kafka } from '@ottla/client'
import { readContainer } from '@ottla/connect/avro-container'
import { startKafka } from '@ottla/testing'
import { afterAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { output, type Ran, run } from '../commands.test-support.ts'
import { lineRows } from './row.ts'

const server = await startKafka({ registry: true })
const dir = mkdtempSync(join(tmpdir(), 'ottla-files-'))
const brokers = ['-b', server.bootstrapServers]
const registry = `--registry=${server.registryUrl}`
let topic = 't'

beforeEach(() => void (topic += 't'))
afterAll(async () => {
  await server.stop()
  rmSync(dir, { recursive: true })
})

function load(name: string, content: string | Buffer, ...args: string[]): Promise<Ran> {
  writeFileSync(join(dir, name), content)
  return run('produce', topic, join(dir, name), '-p', '0', ...brokers, ...args)
}

const stored = (format = '%v'): Promise<string> =>
  output('consume', topic, '-e', '-f', `${format};`, registry, ...brokers)

async function register(schemaType: string, schema: string | object, part = 'value'): Promise<void> {
  const response = await fetch(`${server.registryUrl}/subjects/${topic}-${part}/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schemaType, schema: typeof schema === 'string' ? schema : JSON.stringify(schema) }),
  })
  expect(response.status).toBe(200)
}

it.each([
  [
    'a.csv',
    '\uFEFFzip,n,ok\r\n00501,1.50,TRUE\n\n10001,,false',
    '{"zip":"00501","n":1.50,"ok":true};{"zip":"10001","n":null,"ok":false};',
  ],
  ['a.CSV', '__proto__,id\n"a,""b""\nc",9007199254740993', '{"__proto__":"a,\\"b\\"\\nc","id":9007199254740993};'],
  ['a.tsv', 'a\tb\nx,y\t', '{"a":"x,y","b":""};'],
  [
    'a.json',
    '[{"id": 9007199254740993, "__proto__": 1.0},\n[1], null, "é"]\n',
    '{"id":9007199254740993,"__proto__":1.0};[1];null;"é";',
  ],
  [
    'pretty.json',
    '[\r\n  {\r\n    "a": "],\\\\",\r\n    "b": [1.50, 0.0000001]\r\n  }\r\n]',
    '{"a":"],\\\\","b":[1.50,0.0000001]};',
  ],
  ['a.geojson', '{"bbox":[1],"features":[{"features":[2]}]}', '{"features":[2]};'],
  ['a.jsonl.gz', gzipSync('{"a":1}\n\n{"a":2}'), '{"a":1};{"a":2};'],
  ['bom.json', '\uFEFF[{"\uFEFFid":1,"id":"a\\ufeff"}]', '{"\uFEFFid":1,"id":"a\uFEFF"};'],
  ['a.log', '\uFEFFa,b\r\n\r\n  \nc', 'a,b;c;'],
  ['saved.csv', ',,,\nid, name ,,\n1, Ann ,,\n,,,\n   \n 2,Bob\n', '{"id":1,"name":"Ann"};{"id":2,"name":"Bob"};'],
])('loads %s', async (name, content, expected) => {
  expect(await load(name, content)).toMatchObject({ code: 0 })
  expect(await stored()).toBe(expected)
})

it.each(['csv', 'json'])('keeps characters that span two chunks of %s', async (format) => {
  const text = '€😀'.repeat(100_000)
  await load(`a.${format}`, format === 'csv' ? `text\n${text}` : JSON.stringify([{ text }]))
  expect(await stored()).toBe(`${JSON.stringify({ text })};`)
})

it.each([
  ['"2026/02/14 08:00"', []],
  ['"2026-02-14T10:00:00.000+0200"', []],
  ['1771056000', []],
  ['1771056000000', []],
  ['1771056000000000001', ['--timestamp-format', 'ns']],
  ['"Feb 14 2026 8"', ['--timestamp-format', 'MMM d yyyy H']],
])('takes a nested key and the timestamp %s', async (time, format) => {
  const content = `{"data":{"rows":[{"user":{"id":9007199254740993},"created.at":${time}}]}}`
  await load(
    'a.json',
    content,
    '--array',
    'data.rows',
    '--key-field',
    'user.id',
    '--timestamp-field',
    'created.at',
    '--allow-expired',
    ...format,
  )
  expect(await stored('%k %d')).toBe('9007199254740993 1771056000000;')
})

it.each<[message: string, name: string, content: string | Buffer, args?: string]>([
  ['line 4: invalid CSV', 'a.csv', 'a,b\n"1\n",2\n3\n'],
  ['line 3: invalid CSV: Quote Not Closed', 'a.csv', 'a,b\n\n1,"2\n3,4\n5,6\n'],
  ['line 4: invalid CSV', 'a.csv', 'a,b\r\n"1\r\n",2\r\n3\r\n'],
  ['line 4: "bad"', 'a.csv', 'a,b\r\n"1\r\n",2020-01-01\r\n2,bad\r\n', '--timestamp-field b --allow-expired'],
  ['--delimiter must not be empty', 'a.csv', 'a\n1', '--delimiter='],
  ['add --literal-quotes', 'a.tsv', 'a\tb\n5" disk\t1'],
  ['line 2: the text is not valid UTF-8', 'a.txt', Buffer.from('a\nMüller\nb', 'latin1')],
  ['--skip 3 exceeds the 2 rows', 'a.csv', 'a\n1\n2', '--skip 3'],
  ['only one of --key', 'a.txt', '{"value":1}', '-J -k a'],
  ['only one of --key', 'a.txt', 'a:b', '-K : -k a'],
  ['"a" twice', 'a.csv', 'a,a\n1,2'],
  ['--delimiter', 'a.csv', 'a;b\n1;2'],
  ['not valid UTF-8', 'a.csv', Buffer.from('a\nMüller', 'latin1')],
  ['cannot read', 'a.csv.gz', gzipSync('a\n1\n').subarray(0, 18)],
  ['column "b" does not exist', 'a.csv', 'a\n1', '--string-column b'],
  ['line 3: "2026-02-30"', 'a.csv', 'a\n2026-02-28\n2026-02-30', '--timestamp-field a --allow-expired'],
  ['not a recognized time', 'a.csv', 'a\n202602140800', '--timestamp-field a'],
  ['begin in 1970', 'a.csv', 'a\n1969-07-20', '--timestamp-field a'],
  ['line 3, element 2: invalid JSON', 'a.json', '[\n{"a":1},\n{"a":}\n]'],
  ['element 2: invalid JSON', 'a.json', '[1,]'],
  ['element 1: invalid JSON', 'a.json', '{"type":x,"features":[1]}'],
  ['invalid JSON', 'a.json', '{"features":[1],"type":x}'],
  ['unexpected end of JSON input', 'a.json', '[{"a":1},'],
  ['--format ndjson', 'a.json', '{"a":1}\n{"a":2}'],
  ['--array FIELD', 'a.json', '{"rows":[1]}'],
  ['line 3: invalid JSON', 'a.ndjson', '1\n\n{'],
  ['line 1: field "toString" is missing. Available fields: a', 'a.txt', '{"a":1}', '--key-field toString'],
  ['only be used with --format json', 'a.csv', 'a\n1', '--array a'],
])('reports %s', async (message, name, content, args) => {
  const { code, err } = await load(name, content, '--dry-run', ...(args?.split(' ') ?? []))
  expect(err).toContain(message)
  expect(code).toBe(2)
})

it('stops at a value of another type, and resumes without duplicates', async () => {
  const numbers = Array.from({ length: 20_005 }, (_, index) => index)
  const csv = (cell: string): string => `n\n${numbers.join('\n')}\n${cell}\n-2\n`
  expect((await load('a.csv', csv('N/A'))).err).toMatch(/sent 20005 records.*line 20007: "N\/A" is not a number/s)
  await load('a.csv', csv('-1'), '--skip', '20005')
  expect(await stored()).toBe([...numbers, -1, -2].map((n) => `{"n":${n}};`).join(''))
})

it('includes the skipped rows in the count to resume with', async () => {
  expect((await load('a.ndjson', '1\n2\n\n3\n{', '--skip', '2')).err).toContain('--skip 3')
})

it('does not join the rows between two quotes with --literal-quotes', async () => {
  await load('a.tsv', 'a\tb\n"x\t1\n5"\t2', '--literal-quotes')
  expect(await stored()).toBe('{"a":"\\"x","b":1};{"a":"5\\"","b":2};')
})

it('reports a rejected record while standard input is open and idle', async () => {
  const input = new PassThrough()
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
  onTestFinished(() => {
    stdin.mockRestore()
    input.end()
  })
  input.write(`small\n${'x'.repeat(2_000_000)}\n`)
  expect((await run('produce', topic, ...brokers)).err).toMatch(/sent 1 record.*MESSAGE_TOO_LARGE/s)
})

it("takes CSV column types from the topic's Avro schema", async () => {
  const fields = [
    { name: 'id', type: 'long' },
    { name: 'zip', type: 'string' },
    { name: 'tip', type: ['null', 'double'] },
  ]
  await register('AVRO', { type: 'record', name: 'Ride', fields })
  const { err } = await load('a.csv', 'id,zip,tip\n9007199254740993,10001,\nN/A,10002,', registry)
  expect(err).toMatch(/sent 1 record.*line 3: .*id is "N\/A"/s)
  expect(await output('consume', topic, '-e', '-f', '%v', registry, ...brokers)).toBe(
    '{"id":9007199254740993,"zip":"10001","tip":null}',
  )
})

it('reads an empty cell of an Avro enum as null', async () => {
  const fields = [
    { name: 'size', type: ['null', { type: 'enum', name: 'Size', symbols: ['S'] }] },
    { name: 'note', type: 'string' },
  ]
  await register('AVRO', { type: 'record', name: 'Shirt', fields })
  await load('a.csv', 'size,note\nS,1\n,2', registry)
  expect(await stored()).toBe('{"size":"S","note":"1"};{"size":null,"note":"2"};')
})

it('takes CSV column types from a JSON Schema', async () => {
  const text = { type: 'string' }
  const properties = {
    id: { type: 'integer' },
    zip: text,
    code: text,
    ok: { type: 'boolean' },
    tip: { type: ['number', 'null'] },
    size: { enum: ['1', '2'] },
  }
  const ride = { type: 'object', properties, required: ['code', 'tip'] }
  await register('JSON', { $ref: '#/definitions/ride', definitions: { ride } })
  const csv = 'id,zip,code,ok,tip,size\n9007199254740993,00123,42,TRUE,1.5,1\n,,,false,,'
  expect((await load('a.csv', csv, registry, '--key-field', 'id')).err).toContain('sent 2 records')
  expect(await stored()).toBe(
    '{"id":9007199254740993,"zip":"00123","code":"42","ok":true,"tip":1.5,"size":"1"};{"code":"","ok":false,"tip":null};',
  )
})

it.each([
  ['JSON', { properties: { id: { type: 'integer' } } }],
  ['JSON', { anyOf: [{ required: ['name'] }, { required: ['email'] }] }],
  ['AVRO', ['string', { type: 'record', name: 'Ride', fields: [{ name: 'id', type: 'int' }] }]],
])('does not send an invalid object as a string: %s %j', async (schemaType, schema) => {
  await register(schemaType, schema)
  expect((await load('a.csv', 'id\nN/A', registry)).err).toContain('line 2: the value does not match')
  expect((await load('a.txt', '{"id":"N/A"}', registry)).err).toContain('line 1: the value does not match')
})

it('unquotes the strings of a JSON file, but not those of a text file', async () => {
  await register('AVRO', { type: 'string' })
  await load('a.json', '["a\\tb",{"id":1}]', registry)
  await load('a.txt', '"c"', registry)
  expect(await stored()).toBe('a\tb;{"id":1};"c";')
})

it('reports the invalid cell of a decimal column', async () => {
  const type = { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 }
  await register('AVRO', { type: 'record', name: 'Ride', fields: [{ name: 'fare', type }] })
  expect((await load('a.csv', 'fare\n12345678901234567890.12\nN/A', registry)).err).toMatch(/line 3: .*"N\/A"/)
  expect(await stored()).toBe('{"fare":12345678901234567890.12};')
})

it('reads an entirely empty column of a nullable Avro field as null', async () => {
  const fields = [
    { name: 'photo', type: ['null', 'bytes'] },
    { name: 'next', type: ['null', 'Ride'] },
    { name: 'id', type: 'int' },
  ]
  await register('AVRO', { type: 'record', name: 'Ride', fields })
  expect((await load('a.csv', 'photo,next,id\n,,1', registry)).err).toContain('sent 1 record')
  expect(await stored()).toBe('{"photo":null,"next":null,"id":1};')
})

it('reads a three-digit exponent as a number only if it is signed', async () => {
  await load('a.csv', 'p,hash\n1e-300,12e345')
  expect(await stored()).toBe('{"p":1e-300,"hash":"12e345"};')
})

it('rejects an empty cell of a required Protobuf field', async () => {
  await register('PROTOBUF', 'syntax = "proto2"; message Ride { required int32 id = 1; optional int32 tip = 2; }')
  expect((await load('a.csv', 'id,tip\n0,\n,1', registry)).err).toMatch(/line 3: .*id is missing/)
})

it('rejects invalid base64 for a schema', async () => {
  await register('AVRO', { type: 'bytes' })
  const { err } = await load('a.txt', '{"base64":"AP8="}\n{"base64":"hello, world!"}', registry)
  expect(err).toContain('line 2: the value does not match')
})

it.each(['hello, world!', 'AP8=AP8=', 'AAAAA'])('rejects the invalid base64 %j with --json', async (base64) => {
  expect((await load('a.txt', JSON.stringify({ value: { base64 } }), '--json')).err).toContain(
    'contains invalid base64',
  )
})

it('takes CSV column types from the selected Protobuf message', async () => {
  await register(
    'PROTOBUF',
    `syntax = "proto3";
    enum Size { S = 0; M = 1; }
    message Other { int32 code = 1; }
    message Ride { int64 id = 1; optional bool ok = 2; Size size = 3; oneof place { string zip = 4; string code = 5; } }`,
  )
  const csv = 'id,ok,size,zip,code\n9007199254740993,TRUE,M,00123,\n-1,false,1,,42\n,true,,,'
  expect((await load('a.csv', csv, registry, '--message', 'Ride')).err).toContain('sent 3 records')
  expect(await stored()).toBe(
    '{"id":9007199254740993,"ok":true,"size":"M","zip":"00123"};{"id":-1,"ok":false,"size":"M","code":"42"};{"id":0,"ok":true,"size":"S"};',
  )
})

it.each([
  ['missing.csv', 'does not exist'],
  ['ids.csv --key-field name', '"name" is missing'],
  ['ids.csv --skip 5', 'exceeds'],
  ['ids.csv -p x', 'Partitions are numbered'],
  ['ids.csv', 'does not match the schema'],
])('creates no topic for the invalid input %s', async (command, message) => {
  await register('AVRO', { type: 'int' })
  writeFileSync(join(dir, 'ids.csv'), 'id\n1')
  const [file, ...args] = command.split(' ')
  const { err } = await run('produce', topic, join(dir, file!), ...args, '-c', 'retention.ms=-1', registry, ...brokers)
  expect(await run('topic', 'describe', topic, ...brokers)).toMatchObject({ code: 3 })
  expect(err).toContain(message)
})

it('creates the topic for an empty input', async () => {
  await load('a.txt', '', '-c', 'retention.ms=-1')
  expect(await run('topic', 'describe', topic, ...brokers)).toMatchObject({ code: 0 })
})

it('names a row that the broker rejects', async () => {
  const { code, err } = await load('a.txt', `small\n${'x'.repeat(2_000_000)}\n`)
  expect(err).toMatch(/including line 2.*MESSAGE_TOO_LARGE/s)
  expect(code).toBe(1)
})

it.each([
  [null, [], /sent 1 record .*line 3: \w+ retains records for 7/s],
  [null, ['-c', 'retention.ms=-1'], /^sent 3 records/],
  [null, ['--allow-expired'], /^sent 3 records/],
  [{ 'retention.ms': '3600000' }, [], /sent 1 record .*line 3: \w+ retains records for (1|60)/s],
  [{ 'message.timestamp.type': 'LogAppendTime' }, [], /replaces the timestamps.*sent 3 records/s],
  [{ 'retention.ms': '-1' }, [], /^sent 3 records/],
  [{ 'cleanup.policy': 'compact' }, [], /^sent 3 records/],
])('with the topic configs %j and the options %j, old timestamps give %s', async (configs, args, expected) => {
  if (configs !== null) await server.createTopics({ name: topic, partitions: 1, configs })
  const content = `at\n${new Date().toISOString()}\n2002-01-01\n2001-01-01`
  expect((await load('a.csv', content, '--timestamp-field', 'at', '-k', 'a', ...args)).err).toMatch(expected)
})

it('creates no topic for records that would expire at once', async () => {
  expect(await load('a.csv', 'at\n2001-01-01', '--timestamp-field', 'at')).toMatchObject({ code: 1 })
  expect(await load('a.csv', 'at\n2001-01-01', '--timestamp-field', 'at', '-c', 'retention.ms=-1')).toMatchObject({
    code: 0,
  })
})

it('creates the topic with --topic-config, but never alters an existing one', async () => {
  expect(await load('a.txt', 'a', '-c', 'retention.ms=1d')).toMatchObject({ code: 0 })
  expect(await load('a.txt', 'b', '-c', 'retention.ms=24h')).toMatchObject({ code: 0 })
  expect((await load('a.txt', 'c', '-c', 'retention.ms=1')).err).toContain('already exists with retention.ms=86400000')
  expect(await stored()).toBe('a;b;')
})

it.each(['min.cleanable.dirty.ratio=0.10', 'preallocate=FALSE', 'cleanup.policy=delete, compact'])(
  'accepts the topic that it created with %s',
  async (config) => {
    await load('a.txt', 'a', '-k', 'a', '-c', config)
    expect((await load('a.txt', 'b', '-k', 'b', '-c', config)).err).toContain('sent 1 record')
  },
)

it('checks the syntax of --topic-config in a dry run', async () => {
  expect(await load('a.txt', 'a', '--dry-run', '-c', 'retention.ms')).toMatchObject({
    code: 1,
    err: expect.stringContaining('retention.ms') as string,
  })
})

it('verifies an existing topic without the CREATE permission', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  await using guarded = await startKafka({ topics: [topic], config })
  await using kafka = new Kafka({ brokers: guarded.brokers })
  const principal = 'User:ANONYMOUS'
  await kafka.admin().acls.create([
    { principal, operation: 'write', resource: 'topic', name: '*' },
    { principal, operation: 'describe-configs', resource: 'topic', name: '*' },
    { principal, operation: 'cluster-action', resource: 'cluster', name: 'kafka-cluster' },
  ])
  const args = ['--raw', '-b', guarded.bootstrapServers, '-c', 'cleanup.policy=delete']
  expect((await load('a.txt', 'a', ...args)).err).toContain('sent 1 record')
  topic += 't'
  expect((await load('a.txt', 'a', ...args)).err).toMatch(/authoriz/i)
})

it.each([
  ['a.csv', 'code\n1.10\n1.1\n1e3\n-0'],
  ['a.json', '[{"code":1.10},{"code":1.1},{"code":1e3},{"code":-0}]'],
])('keeps the numeric keys of %s as they are written', async (name, content) => {
  await load(name, content, '--key-field', 'code', '-p', '0')
  expect(await stored('%k')).toBe('1.10;1.1;1e3;-0;')
})

it('encodes the key field "null" as a string', async () => {
  await register('AVRO', ['null', 'string'], 'key')
  await load('a.csv', 'name\nnull', '--key-field', 'name', registry)
  // The union's second branch, and a string of four bytes.
  expect(await output('consume', topic, '-e', '-f', '%k', ...brokers)).toContain('\x02\x08null')
})

/** See generate.py in that directory. */
const fixture = (name: string): Buffer => readFileSync(new URL(`../../testdata/${name}`, import.meta.url))

it.each([
  ...['snappy', 'gzip', 'zstd', 'brotli', 'lz4', 'duckdb'].map((name) => `${name}.parquet`),
  ...['null', 'deflate', 'snappy', 'zstandard'].map((name) => `${name}.avro`),
])('loads %s without losing a digit', async (name) => {
  const { err } = await load(name, fixture(name), '--key-field', 'id')
  expect(err).toContain('sent 2 records')
  expect((await stored('%k %v')).split(';')).toEqual([
    '9007199254740993 {"id":9007199254740993,"total":0.10000000000000001,"time":"2027-01-01T00:00:00.123456789Z","day":"1969-12-31","raw":{"base64":"AP8="},"items":[{"times":["1969-12-31T23:59:59.999999Z",null]},null,{"times":[]},{"times":null}],"tags":{"é":1.5}}',
    '-9223372036854775808 {"id":-9223372036854775808,"total":-1.00000000000000000,"time":"1970-01-01T00:00:00.000Z","day":null,"raw":null,"items":null,"tags":{}}',
    '',
  ])
})

it("applies Parquet's other logical types", async () => {
  expect((await load('a.parquet', fixture('types.parquet'))).err).toContain('sent 1 record')
  expect(await stored()).toBe(
    '{"u64":18446744073709551615,"u32":4294967295,"nan":"NaN","clock":"01:02:03.000004","uuid":"00000000-0000-4000-8000-000000000001","doc":[9007199254740993],"keyed":{"1.10":[[true],[]]},"nested":{"a":null}};',
  )
})

it.each(['null.avro', 'gzip.parquet'])("converts the times of %s to the units of the topic's schema", async (name) => {
  const { schema } = await readContainer(fixture('null.avro'))
  await register('AVRO', schema)
  expect((await load(name, fixture(name), registry)).err).toContain('sent 2 records')
  expect(await stored()).toMatch(/0.10000000000000001,"time":1798761600123456789,"day":-1,.*"times":\[-1,null/)
  topic += 't'
  await register('AVRO', schema.replace('nanos', 'millis'))
  expect((await load(name, fixture(name), registry)).err).toContain('too precise for timestamp-millis')
})

it.each([
  ['a.avro', 'row 2: cannot load the Avro file: it is truncated', fixture('null.avro').subarray(0, -1)],
  ['a.parquet', 'cannot load the Parquet file', fixture('lz4.parquet').subarray(0, -1)],
  ['a.parquet.gz', 'Save it as a plain file', gzipSync(fixture('lz4.parquet'))],
  ['part-0', '--format parquet', fixture('lz4.parquet')],
  ['part-1', '--format avro', fixture('null.avro')],
])('rejects %s with "%s"', async (name, message, content) => {
  expect(await load(name, content)).toMatchObject({ code: 2, err: expect.stringContaining(message) as string })
})

it('verifies the checksums of Parquet pages', async () => {
  const file = fixture('checksum.parquet')
  expect((await load('a.parquet', file)).err).toContain('sent 1 record')
  file.write('broken', file.indexOf('intact'))
  expect((await load('a.parquet', file)).err).toContain('a page of column "name" does not match its checksum')
})

it('keeps IP addresses as text, although they look like grouped numbers', async () => {
  await load('a.csv', 'ip;n\n192.168.100.200;1.200,5\n', '--delimiter', ';', '--decimal-separator', ',')
  expect(await stored()).toBe('{"ip":"192.168.100.200","n":1200.5};')
})

it('exports a column that only the middle of a loaded file has', async () => {
  const rows = Array.from({ length: 15_000 }, (_, id) => ({ pad: 'x'.repeat(100), ...(id === 14_000 && { rare: 1 }) }))
  await load('a.json', JSON.stringify(rows))
  const csv = await output('sql', '--no-server', '-o', 'csv', `select * from ${topic}`, registry, ...brokers)
  expect(csv.slice(0, 8)).toBe('pad,rare')
})

it.each([
  ['a\n1\nn/a\n3\n', [], 'line 3: "n/a" is not a number', ['--null-value', 'n/a'], '{"a":1};{"a":null};{"a":3};'],
  ['a,b\nNA,1\nKP,NA\n', [], 'line 3: "NA" is not', ['--null-value', 'NA'], '{"a":"NA","b":1};{"a":"KP","b":null};'],
  ['a\nNA\nNA\n3\n', [], 'line 2: "NA" is not a number', ['--null-value', 'NA'], '{"a":null};{"a":null};{"a":3};'],
  [
    'a;b\n7;x\n12.000;y\n',
    ['--delimiter', ';'],
    'line 3: "12.000"',
    ['--decimal-separator', ','],
    '{"a":7,"b":"x"};{"a":12000,"b":"y"};',
  ],
  [
    'a;b\n1.234,5;x\n',
    ['--delimiter', ';'],
    'line 2: "1.234,5"',
    ['--decimal-separator', ','],
    '{"a":1234.5,"b":"x"};',
  ],
  ['a,b\n"1,234",x\n', [], 'line 2: "1,234"', ['--decimal-separator', '.'], '{"a":1234,"b":"x"};'],
  [Buffer.from('a\nK\xf6ln\n', 'latin1'), [], 'line 2: the text', ['--encoding', 'windows-1252'], '{"a":"Köln"};'],
  [Buffer.from('\uFEFFa\nKöln\n', 'utf16le'), [], 'line 1: the text', ['--encoding', 'utf-16le'], '{"a":"Köln"};'],
])('names the line and the option for an ambiguous file (%#)', async (content, args, problem, remedy, expected) => {
  const { code, err } = await load('a.csv', content, ...args)
  expect([code, err]).toEqual([2, expect.stringContaining(problem)])
  expect(err).toContain(remedy[0])
  expect(await load('a.csv', content, ...args, ...remedy)).toMatchObject({ code: 0 })
  expect(await stored()).toBe(expected)
})

it('keeps blank lines with --raw', async () => {
  await load('a.log', 'a\n\nb\n', '--raw')
  expect(await stored()).toBe('a;;b;')
})

it('refuses a line beyond the limit without reading the rest', async () => {
  async function* endless(): AsyncGenerator<string> {
    for (const chunk = 'x'.repeat(1024 * 1024); ;) yield chunk
  }
  await expect(Array.fromAsync(lineRows(endless()))).rejects.toThrow('line 1: the line exceeds')
})
