/** The files of one table, by their locations. */
import { isDeepStrictEqual } from 'node:util'
import type { ByteRange, ObjectStore } from '@ottla/base'
import { forEachConcurrently } from '@ottla/base'
import type { ObjectStoreOptions } from '@ottla/object-store'
import { ConfigError } from '../../errors.ts'
import { throwConnectorError } from '../object-store.ts'
import type { Table } from './metadata.ts'

export type OpenStore = (url: string, options: ObjectStoreOptions) => Promise<ObjectStore>

const PARALLEL_CALLS = 8
const MAX_BUCKETS = 16

export class Storage {
  readonly #openStore: OpenStore
  readonly #stores = new Map<string, Promise<ObjectStore>>()
  #options: ObjectStoreOptions = {}

  constructor(open: OpenStore) {
    this.#openStore = open
  }

  /** Applies the table's storage settings. The catalog may vend new credentials on every load. */
  async use({ name, config, properties }: Table): Promise<void> {
    const isEncrypted = properties['encryption.key-id'] !== undefined || (config['s3.sse.type'] ?? 'none') !== 'none'
    if (isEncrypted) {
      throw new ConfigError(`${name} requests encryption, which is not supported. Use the bucket's default encryption`)
    }
    if (config['s3.remote-signing-enabled'] === 'true' && config['s3.access-key-id'] === undefined) {
      throw new ConfigError(
        `${name} requests remote signing, which is not supported. Set iceberg.catalog.header.X-Iceberg-Access-Delegation=vended-credentials`,
      )
    }
    const pathStyle = config['s3.path-style-access']
    const options = {
      endpoint: config['s3.endpoint'],
      region: config['client.region'] ?? config['s3.region'],
      pathStyle: pathStyle === undefined ? undefined : pathStyle.trim().toLowerCase() === 'true',
      accessKeyId: config['s3.access-key-id'],
      secretAccessKey: config['s3.secret-access-key'],
      sessionToken: config['s3.session-token'],
    }
    if (!isDeepStrictEqual(options, this.#options)) await this.close()
    this.#options = options
  }

  put(location: string, bytes: Buffer): Promise<void> {
    return this.#withStore(location, (store, key) => store.put(key, bytes))
  }

  get(location: string, range?: ByteRange): Promise<Buffer> {
    return this.#withStore(location, (store, key) => store.get(key, range))
  }

  delete(location: string): Promise<void> {
    return this.#withStore(location, (store, key) => store.delete(key))
  }

  async close(): Promise<void> {
    const stores = await Promise.allSettled(this.#stores.values())
    this.#stores.clear()
    for (const store of stores) {
      if (store.status === 'fulfilled') store.value.close()
    }
  }

  async #withStore<T>(location: string, work: (store: ObjectStore, key: string) => Promise<T>): Promise<T> {
    const [, bucket, key] = /^s3[an]?:\/\/([\w.-]+)\/(.+)$/s.exec(location) ?? []
    if (bucket === undefined) {
      throw new ConfigError(`unsupported table location ${location}: the sink writes only tables in S3`)
    }
    const store = this.#stores.get(bucket) ?? this.#openStore(`s3://${bucket}`, this.#options)
    this.#stores.set(bucket, store)
    if (this.#stores.size > MAX_BUCKETS) {
      throw new ConfigError(`an Iceberg table can span at most ${MAX_BUCKETS} buckets`)
    }
    return await store.then((opened) => work(opened, key!)).catch(throwConnectorError)
  }
}

/** The location for a new file. */
export function newFileLocation(table: Table, folder: 'data' | 'metadata', file: string): string {
  const path = table.properties[`write.${folder}.path`] ?? `${table.location.replace(/\/+$/, '')}/${folder}`
  return `${path.replace(/\/+$/, '')}/${file}`
}

/** Processes items with bounded concurrency. No work is still running when it rejects. */
export async function inParallel<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  await forEachConcurrently(items, PARALLEL_CALLS, work)
}
