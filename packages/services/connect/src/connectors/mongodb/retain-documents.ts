/** Deletes the documents of a copy whose ids its topic lacks. */
import type { Collection } from 'mongodb'
import type { ReadRows, SinkRecord } from '../../connector.ts'
import { ConfigError } from '../../errors.ts'
import { readKeySet } from '../key-set.ts'
import { decodeDocument } from './bson.ts'
import type { Driver } from './connection.ts'
import type { MongoSinkConfig } from './sink-config.ts'
import { buildWrite } from './sink-writes.ts'

const DELETES_PER_REQUEST = 1000

export async function retainDocuments(
  driver: Driver,
  config: MongoSinkConfig,
  collection: Collection,
  read: ReadRows,
): Promise<void> {
  const isRetained = await readKeySet(read, (row) => driver.BSON.serialize({ _id: idOf(driver, config, row) }))
  let stale: unknown[] = []
  const deleteStale = async (): Promise<void> => {
    if (stale.length > 0) await collection.deleteMany({ _id: { $in: stale as never[] } })
    stale = []
  }
  const options = { projection: { _id: 1 }, raw: true, readPreference: 'primary', readConcern: 'local' } as const
  for await (const document of collection.find<Buffer>({}, options)) {
    // The driver reuses the buffer.
    if (!isRetained(document)) stale.push(decodeDocument(driver, Buffer.from(document)).get('_id'))
    if (stale.length === DELETES_PER_REQUEST) await deleteStale()
  }
  await deleteStale()
}

function idOf(driver: Driver, config: MongoSinkConfig, row: SinkRecord): unknown {
  const [operation] = Object.values(buildWrite(driver, config, row) ?? {}) as {
    filter?: Map<string, { $eq: unknown }>
  }[]
  const id = operation?.filter?.get('_id')
  if (id === undefined) throw new ConfigError('cannot resync the collection, because the sink does not write by _id')
  return id.$eq
}
