/** A collection has no place for metadata, so a copy's claim and progress are documents in a collection beside it. */
import type { Db } from 'mongodb'
import { type CopyTarget, PROGRESS_TABLE } from '../../connector.ts'
import { connectorErrorOf } from './connection.ts'

const UNAUTHORIZED = 13

interface Marks {
  readonly _id: string | { readonly collection: string; readonly topicId: string }
  readonly claim?: string
  /** By partition. */
  readonly offsets?: Readonly<Record<string, number>>
}

export function collectionMarks(database: Db, name: string): Pick<CopyTarget, 'claim' | 'progress'> {
  // A secondary, or the majority, may not have the latest writes.
  const marks = database.collection<Marks>(PROGRESS_TABLE, {
    readPreference: 'primary',
    readConcern: { level: 'local' },
  })
  return {
    claim: {
      read: async () => (await ifAuthorized(marks.findOne({ _id: name })))?.claim ?? null,
      write: async (claim) => {
        await marks.replaceOne({ _id: name }, { claim }, { upsert: true })
      },
    },
    progress: {
      read: async (topicId) => {
        const listed = await ifAuthorized(database.listCollections({ name }, { nameOnly: false }).next())
        const uuid = listed?.info?.uuid?.toString('hex')
        const instance = { ...(uuid !== undefined && { uuid }), ...(await readFileName(database, name)) }
        const found = await ifAuthorized(marks.find({ _id: { collection: name, topicId } }).toArray())
        if (found === null) return { instance, problem: 'its user lacks the role readWrite on the database' }
        const offsets = Object.entries(found[0]?.offsets ?? {}).map(([key, offset]) => [Number(key), offset] as const)
        return { instance, offsets: new Map(offsets) }
      },
      advance: async ({ topicId, partition }, from, to) => {
        const field = `offsets.${partition}`
        const filter = { _id: { collection: name, topicId: topicId! }, ...(from > 0 && { [field]: { $gte: from } }) }
        return (await ifAuthorized(marks.updateOne(filter, { $set: { [field]: to } }, { upsert: from === 0 }))) !== null
      },
    },
  }
}

/**
 * `mongorestore --drop --preserveUUID` recreates a collection in another file. Each server names its own files, so the
 * result is by host. It is empty for several shards, and for services that hide their storage.
 */
async function readFileName(database: Db, name: string): Promise<Record<string, string>> {
  const stages = [{ $collStats: { storageStats: {} } }, { $project: { host: 1, uri: '$storageStats.wiredTiger.uri' } }]
  const [found, ...others] = await database
    .collection(name)
    .aggregate<{ host: string; uri?: string }>(stages, { readPreference: 'primary', readConcern: 'local' })
    .toArray()
    .catch((error: unknown) => {
      if (typeof (error as { code?: unknown }).code === 'number') return []
      throw connectorErrorOf(error)
    })
  return found?.uri === undefined || others.length > 0 ? {} : { [found.host]: found.uri }
}

/** The user may be allowed to use nothing but the copy's own collection. */
function ifAuthorized<T>(result: Promise<T>): Promise<T | null> {
  return result.catch((error: unknown) => {
    if ((error as { code?: unknown }).code === UNAUTHORIZED) return null
    throw connectorErrorOf(error)
  })
}
