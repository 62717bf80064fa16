/** A collection has no place for metadata, so a copy's claim and progress are documents in a collection beside it. */
import type { Db } from 'mongodb'
import { type CopyTarget, PROGRESS_TABLE, type TargetEvidence } from '../../connector.ts'
import { digestOf } from '../../fingerprint.ts'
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
        const files = await readFileNames(database, name)
        const instance = { ...(uuid !== undefined && { uuid }), ...files.instance }
        const found = await ifAuthorized(marks.find({ _id: { collection: name, topicId } }).toArray())
        if (found === null) return { instance, problem: 'its user lacks the role readWrite on the database' }
        const offsets = Object.entries(found[0]?.offsets ?? {}).map(([key, offset]) => [Number(key), offset] as const)
        return { ...files, instance, offsets: new Map(offsets) }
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
 * `mongorestore --drop --preserveUUID` recreates a collection in another file, on a replica set or on one shard. Each
 * server names its own files, so they are comparable only among the same hosts. Digests keep the receipt small.
 */
async function readFileNames(database: Db, name: string): Promise<TargetEvidence> {
  const stages = [{ $collStats: { storageStats: {} } }, { $project: { host: 1, uri: '$storageStats.wiredTiger.uri' } }]
  const unknown = (reason: string): TargetEvidence => ({
    instance: {},
    problem: `only $collStats reveals one with --preserveUUID, and ${reason}. Resync the sink after such a restore`,
  })
  try {
    const shards = await database
      .collection(name)
      .aggregate<{ host?: string; uri?: string }>(stages, { readPreference: 'primary', readConcern: 'local' })
      .toArray()
    const [hosts, files] = [shards.flatMap(({ host }) => host ?? []), shards.flatMap(({ uri }) => uri ?? [])]
    if (shards.length === 0 || files.length < shards.length) return unknown('the server hides its files')
    return { instance: { [digestOf(hosts.sort())]: digestOf(files.sort()) } }
  } catch (error) {
    // Services that imitate MongoDB refuse the stage with codes of their own, so a retry might never end.
    if (typeof (error as { code?: unknown }).code !== 'number') throw connectorErrorOf(error)
    return unknown(`the server refused it (${(error as Error).message})`)
  }
}

/** The user may be allowed to use nothing but the copy's own collection. */
function ifAuthorized<T>(result: Promise<T>): Promise<T | null> {
  return result.catch((error: unknown) => {
    if ((error as { code?: unknown }).code === UNAUTHORIZED) return null
    throw connectorErrorOf(error)
  })
}
