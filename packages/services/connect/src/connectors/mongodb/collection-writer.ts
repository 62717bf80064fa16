/** Writes to one collection, and tells bad documents from failures of the server. */
import type { Collection, WriteError } from 'mongodb'
import type { SinkContext, SinkRecord } from '../../connector.ts'
import { digestOf } from '../../fingerprint.ts'
import { type BsonDocument, decodeDocument, encodeDocument } from './bson.ts'
import { classifyError, type Driver } from './connection.ts'
import type { OffsetInsert, Write } from './sink-writes.ts'

const DUPLICATE_KEY_CODE = 11_000
const TIMESTAMP_FIELDS = ['_insertedTS', '_modifiedTS']

export interface PlannedWrite<T> {
  readonly record: SinkRecord
  readonly write: T
}

export class CollectionWriter {
  readonly #driver: Driver
  readonly #collection: Collection
  readonly #reject: SinkContext<never>['reject']

  constructor(driver: Driver, collection: Collection, reject: SinkContext<never>['reject']) {
    this.#driver = driver
    this.#collection = collection
    this.#reject = reject
  }

  /** The server writes in order, and stops at the first document that it refuses. */
  async write(planned: readonly PlannedWrite<Write>[]): Promise<void> {
    for (let rest = planned; ;) {
      const [refused] = await this.#send(
        rest.map(({ write }) => write),
        true,
      )
      if (refused === undefined) return
      await this.#refuse(rest[refused.index]!.record, refused)
      rest = rest.slice(refused.index + 1)
    }
  }

  /** An id is taken after a replay, or by a record of another log. In that case, a digest is appended to the new id. */
  async insert(planned: readonly PlannedWrite<OffsetInsert>[]): Promise<void> {
    const refusals = await this.#send(
      planned.map(({ write }) => ({ insertOne: { document: documentOf(write) } })),
      false,
    )
    if (refusals.length === 0) return
    const stored = await this.#find(refusals.map(({ index }) => planned[index]!.write.id))
    const relocated: PlannedWrite<Write>[] = []
    for (const refusal of refusals) {
      const { record, write } = planned[refusal.index]!
      const existing = stored.get(write.id)
      if (refusal.code !== DUPLICATE_KEY_CODE || existing === undefined) {
        await this.#refuse(record, refusal)
        continue
      }
      const digest = this.#digestOf(write.fields, write.hasTimestamps)
      if (digest === this.#digestOf(existing, write.hasTimestamps)) continue
      const id = `${write.id}#${digest}`
      const replaceOne = { filter: { _id: id as never }, replacement: documentOf({ ...write, id }), upsert: true }
      relocated.push({ record, write: { replaceOne } })
    }
    await this.write(relocated)
  }

  async #find(ids: readonly string[]): Promise<Map<unknown, BsonDocument>> {
    const cursor = this.#collection.find<Uint8Array>(
      { _id: { $in: ids as never } },
      { raw: true, readPreference: 'primary' },
    )
    const documents = (await cursor.toArray()).map((bytes) => decodeDocument(this.#driver, bytes))
    return new Map(documents.map((document) => [document.get('_id'), document]))
  }

  #digestOf(document: BsonDocument, hasTimestamps: boolean): string {
    const content = new Map(document)
    for (const name of ['_id', ...(hasTimestamps ? TIMESTAMP_FIELDS : [])]) content.delete(name)
    return digestOf([encodeDocument(this.#driver, content)])
  }

  /** Resolves to the refused documents. Rejects after any other failure. */
  async #send(writes: readonly Write[], ordered: boolean): Promise<readonly WriteError[]> {
    try {
      if (writes.length > 0) await this.#collection.bulkWrite(writes, { ordered })
      return []
    } catch (error) {
      // The driver also uses this class to wrap network errors, and then lists no write errors.
      if (!(error instanceof this.#driver.MongoBulkWriteError)) throw error
      const refusals = [error.writeErrors].flat() as WriteError[]
      if (refusals.length === 0) throw error
      // The error takes its code from the first refusal, whatever else has failed.
      const other =
        refusals.find(({ code }) => classifyError({ code }) !== 'record') ?? error.result.getWriteConcernError()
      if (other !== undefined) throw Object.assign(new Error(other.errmsg, { cause: error }), { code: other.code })
      return refusals
    }
  }

  #refuse(record: SinkRecord, { errmsg }: WriteError): Promise<void> {
    return this.#reject(record, new Error(`MongoDB rejected the document: ${errmsg}`))
  }
}

function documentOf({ id, fields, hasTimestamps }: OffsetInsert): BsonDocument {
  const document = new Map([['_id', id], ...fields])
  const now = new Date()
  if (hasTimestamps) {
    for (const name of TIMESTAMP_FIELDS) document.set(name, now)
  }
  return document
}
