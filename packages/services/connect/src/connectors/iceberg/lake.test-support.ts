/** A REST catalog in memory, a simulated bucket, and tasks that write to them. */
import { randomUUID } from 'node:crypto'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { zstdDecompressSync } from 'node:zlib'
import { parseJson, stringifyJson } from '@ottla/base'
import { SimBucket, SimClock } from '@ottla/io-sim'
import { parquetReadObjects } from 'hyparquet'
import { onTestFinished } from 'vitest'
import { readContainer } from '../../avro/container.ts'
import { type Props, readConfig } from '../../config/read.ts'
import type { SinkRecord } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import type { Fields } from '../../data/values.ts'
import { icebergConfig } from './config.ts'
import type { DataFile } from './data-file.ts'
import type { Manifest } from './manifests.ts'
import type { Long, Metadata, Snapshot, TableSchema } from './metadata.ts'
import { IcebergTask } from './sink.ts'

type Stored = { -readonly [K in keyof Metadata]: Metadata[K] } & { 'format-version': number }
type Reply = readonly [status: number, body?: unknown]

export const recordOf = (
  offset: number,
  value: unknown = { n: offset },
  valueSchema: Schema | null = null,
): SinkRecord => ({
  topic: 'orders',
  partition: 0,
  offset,
  timestamp: 1000 + offset,
  key: null,
  keySchema: null,
  value,
  valueSchema,
  headers: [],
})

export const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at)
export const recordsOf = (from: number, to: number): SinkRecord[] => numbers(from, to).map((offset) => recordOf(offset))

export class Lake {
  readonly bucket: SimBucket = new SimBucket()
  /** By their names in the namespace `shop`. */
  readonly tables: Map<string, Stored> = new Map()
  readonly rejected: string[] = []
  readonly warnings: unknown[] = []
  /** The options of each store that was opened. */
  readonly logins: Fields[] = []
  /** What the catalog sends with a table. */
  config: Props = {}
  /** null: it needs none. */
  token: string | null = null
  /** Stands between a task and each commit. */
  onCommit: (apply: () => Reply) => Reply | Promise<Reply> = (apply) => apply()
  #url = ''

  static async start(): Promise<Lake> {
    const lake = new Lake()
    const server = createServer((request, response) => {
      void lake.#answer(request).then(([status, body = {}]) => response.writeHead(status).end(stringifyJson(body)))
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => void server.close())
    lake.#url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    return lake
  }

  get orders(): Stored {
    return this.tables.get('orders')!
  }

  async task(more: Props = {}): Promise<IcebergTask> {
    const props = {
      'iceberg.catalog.uri': this.#url,
      'iceberg.tables': 'shop.orders',
      'iceberg.tables.auto-create-enabled': 'true',
      'iceberg.tables.evolve-schema-enabled': 'true',
      ...more,
    }
    const task = await IcebergTask.open(
      {
        name: 'lake',
        props,
        config: readConfig(icebergConfig, props),
        signal: new AbortController().signal,
        logger: { log: (_level: string, _message: string, details: unknown) => this.warnings.push(details) } as never,
        reportRetry: () => {},
        touch: () => {},
        reject: async ({ offset }, { message }) => void this.rejected.push(`${offset}: ${message}`),
      },
      async (_url, options) => {
        this.logins.push({ ...options })
        return this.bucket.connect(new SimClock())
      },
    )
    onTestFinished(() => task.close())
    return task
  }

  /** Those of the newest snapshot. */
  async manifests(table = 'orders'): Promise<Manifest[]> {
    const last = this.tables.get(table)?.snapshots.at(-1)
    return last === undefined ? [] : ((await readContainer(this.#file(last['manifest-list']))).records as Manifest[])
  }

  async entries(
    table = 'orders',
  ): Promise<{ status: number; sequence_number: number | null; data_file: DataFile & Fields }[]> {
    const files = (await this.manifests(table)).map(({ manifest_path: path }) => readContainer(this.#file(path)))
    return (await Promise.all(files)).flatMap(({ records }) => records as never[])
  }

  /** Sorted by the column `n`. */
  async rows(table = 'orders'): Promise<Fields[]> {
    const live = (await this.entries(table)).filter(({ status }) => status !== 2).map(({ data_file }) => data_file)
    const read = (path: string): Promise<Fields[]> =>
      parquetReadObjects({
        file: new Uint8Array(this.#file(path)).buffer,
        compressors: { ZSTD: (bytes) => new Uint8Array(zstdDecompressSync(bytes)) },
      })
    const rows = new Map<string, Fields>()
    for (const { file_path: path } of live.filter((file) => file['content'] === 0)) {
      for (const [position, row] of (await read(path)).entries()) rows.set([path, position].join(), row)
    }
    for (const { file_path: path } of live.filter((file) => file['content'] === 1)) {
      for (const row of await read(path)) rows.delete(Object.values(row).join())
    }
    return [...rows.values()].sort((a, b) => Number(a['n']) - Number(b['n']))
  }

  async numbers(table = 'orders'): Promise<number[]> {
    return (await this.rows(table)).map(({ n }) => Number(n))
  }

  #file(location: string): Buffer {
    return this.bucket.objects.get(location.replace('s3://lake/', ''))!
  }

  async #answer(request: IncomingMessage): Promise<Reply> {
    const content = await text(request)
    if (request.url === '/v1/oauth/tokens') {
      const isKnown = content.includes('client_id=me&client_secret=secret')
      return isKnown ? [200, { access_token: this.token }] : [401, { error: 'invalid_client' }]
    }
    if (this.token !== null && request.headers.authorization !== `Bearer ${this.token}`) return [401]
    if (request.url === '/v1/config') return [200, { overrides: { prefix: 'main' } }]
    if (request.url === '/v1/main/namespaces') return [409]
    const body = (content === '' ? {} : parseJson(content)) as Fields
    if (request.url === '/v1/main/namespaces/shop/tables') return this.#create(body)
    const [name = '', query] = request.url!.replace('/v1/main/namespaces/shop/tables/', '').split('?')
    const table = this.tables.get(name)
    if (table === undefined) return [404]
    if (request.method === 'GET') {
      const heads = Object.values(table.refs).map((ref) => ref['snapshot-id'])
      const snapshots = table.snapshots.filter(
        (one) => query !== 'snapshots=refs' || heads.includes(one['snapshot-id']),
      )
      return [200, { metadata: { ...table, snapshots }, config: this.config }]
    }
    return await this.onCommit(() => commit(this.tables.get(name)!, body))
  }

  #create({ name, schema, properties, 'partition-spec': spec }: Fields): Reply {
    if (this.tables.has(name as string)) return [409]
    const ids = [...JSON.stringify(schema).matchAll(/id":(\d+)/g)].map(([, id]) => Number(id))
    const table = {
      'format-version': 2,
      'table-uuid': randomUUID(),
      location: `s3://lake/${name as string}`,
      properties,
      'last-sequence-number': 0,
      'last-updated-ms': 0,
      snapshots: [],
      refs: {},
      'last-column-id': Math.max(...ids),
      'current-schema-id': 0,
      schemas: [schema],
      'default-spec-id': 0,
      'partition-specs': [spec],
    }
    this.tables.set(name as string, table as Stored)
    return [200, { metadata: table }]
  }
}

function commit(table: Stored, { requirements, updates }: Fields): Reply {
  const holds = (one: Fields): boolean =>
    ({
      'assert-table-uuid': one['uuid'] === table['table-uuid'],
      'assert-ref-snapshot-id': one['snapshot-id'] === (table.refs[one['ref'] as string]?.['snapshot-id'] ?? null),
      'assert-current-schema-id': one['current-schema-id'] === table['current-schema-id'],
      'assert-last-assigned-field-id': one['last-assigned-field-id'] === table['last-column-id'],
    })[one['type'] as string]!
  if (!(requirements as Fields[]).every(holds)) return [409]
  for (const update of updates as Fields[]) {
    const { action } = update
    if (action === 'add-snapshot') {
      table.snapshots = [...table.snapshots, update['snapshot'] as Snapshot]
      table['last-sequence-number']++
    } else if (action === 'set-snapshot-ref') {
      const ref = { type: 'branch', 'snapshot-id': update['snapshot-id'] as Long }
      table.refs = { ...table.refs, [update['ref-name'] as string]: ref }
    } else if (action === 'set-properties') {
      table.properties = { ...table.properties, ...(update['updates'] as Props) }
    } else if (action === 'add-schema') {
      table.schemas = [...table.schemas, update['schema'] as TableSchema]
      table['last-column-id'] = update['last-column-id'] as number
    } else if (action === 'set-current-schema') {
      table['current-schema-id'] = table.schemas.at(-1)!['schema-id']
    } else {
      const ids = update['snapshot-ids'] as Long[]
      table.snapshots = table.snapshots.filter((one) => !ids.includes(one['snapshot-id']))
    }
  }
  return [200, { metadata: table }]
}
