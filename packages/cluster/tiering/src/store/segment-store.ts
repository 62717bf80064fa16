/** Puts, gets and deletes the objects of segments. Rejects with ObjectStoreError, BadObjectError or WrongStoreError. */
import { type ByteRange, type ObjectStore, ObjectStoreError, type Uuid } from '@ottla/base'
import { formatEpochCheckpoint, type SegmentFiles } from '@ottla/log'
import type { TieringSettings } from '../context.ts'
import type { PartitionId, RemoteSegment } from '../metadata/remote-segments.ts'
import {
  BadObjectError,
  CHECKSUM_BYTES,
  folderOf,
  formatIndexes,
  formatManifest,
  hasChecksums,
  INDEX_NAMES,
  type IndexName,
  keyOf,
  type Manifest,
  manifestIdOf,
  parseManifest,
  segmentOfManifest,
  verifyIndex,
} from './layout.ts'
import type { StoreIdentity } from './store-identity.ts'
import { findInvalidBatch } from './verify-batches.ts'

/** True if the store has responded, but the object is missing or unusable. */
export function isLostObject(error: unknown): boolean {
  return (
    error instanceof BadObjectError || (error instanceof ObjectStoreError && ['missing', 'short'].includes(error.code))
  )
}

export class SegmentStore {
  /** An empty mount point accepts every write and deletion, and lists nothing, so those calls check this first. */
  readonly identity: Pick<StoreIdentity, 'check' | 'problem'>
  readonly #store: ObjectStore
  readonly #settings: TieringSettings
  /** Where `verify` last found an invalid batch. Retries look there first, instead of downloading everything again. */
  readonly #damagedPositions = new WeakMap<RemoteSegment, number>()

  constructor(store: ObjectStore, settings: TieringSettings, identity: Pick<StoreIdentity, 'check' | 'problem'>) {
    this.identity = identity
    this.#store = store
    this.#settings = settings
  }

  /** Includes the key prefix. */
  get url(): string {
    return `${this.#store.url}/${this.#settings.keyPrefix}`
  }

  urlOf(partition: PartitionId): string {
    return this.url + folderOf(partition)
  }

  async hasObjects(partition: PartitionId): Promise<boolean> {
    await this.identity.check()
    for await (const _ of this.#store.list(this.#settings.keyPrefix + folderOf(partition))) return true
    return false
  }

  /** The segments that the partition's manifests describe. Skips invalid manifests. */
  async *discover(partition: PartitionId, isWanted: (id: Uuid) => boolean): AsyncGenerator<RemoteSegment> {
    await this.identity.check()
    for await (const { key } of this.#store.list(this.#settings.keyPrefix + folderOf(partition))) {
      const id = manifestIdOf(key)
      if (id === null || !isWanted(id)) continue
      try {
        const segment = segmentOfManifest(await this.#get(key), partition, id)
        if (key === `${this.#keyOf(segment)}.rsm-manifest`) yield segment
      } catch (error) {
        if (!isLostObject(error)) throw error
      }
    }
  }

  /**
   * The segments with a missing object or a short `.log`, each with the reason. A listing finds them, and a direct
   * request confirms each one that is not `known` yet.
   */
  async findMissing(
    segments: readonly RemoteSegment[],
    known: ReadonlyMap<RemoteSegment, string>,
  ): Promise<Map<RemoteSegment, string>> {
    const folders = new Set<string>()
    const sizes = new Map<string, number>()
    const reasons = new Map<RemoteSegment, string>()
    for (const segment of segments) {
      try {
        const key = this.#keyOf(segment)
        // Aiven's plug-in can record a different prefix for each segment.
        const folder = key.slice(0, key.lastIndexOf('/') + 1)
        if (!folders.has(folder)) {
          for await (const each of this.#store.list(folder)) sizes.set(each.key, each.size)
        }
        folders.add(folder)
        const minSizes = { '.rsm-manifest': 1, '.indexes': 1, '.log': segment.size }
        for (const [suffix, size] of Object.entries(minSizes)) {
          if ((sizes.get(key + suffix) ?? 0) >= size) continue
          if (known.has(segment)) reasons.set(segment, known.get(segment)!)
          else await this.#get(key + suffix, { position: size - 1, length: 1 })
        }
      } catch (error) {
        if (!isLostObject(error)) throw error
        reasons.set(segment, (error as Error).message)
      }
    }
    return reasons
  }

  /** The manifest is the last object, so a segment with a manifest is complete. */
  async put(segment: RemoteSegment, files: SegmentFiles): Promise<void> {
    const indexes = {
      offset: files.offsetIndex,
      timestamp: files.timeIndex,
      producerSnapshot: files.producerSnapshot,
      leaderEpoch: Buffer.from(formatEpochCheckpoint(files.epochs)),
      transaction: files.transactionIndex,
    }
    const key = this.#keyOf(segment)
    await this.identity.check()
    await this.#store.put(`${key}.log`, files.log)
    await this.#store.put(`${key}.indexes`, formatIndexes(indexes))
    await this.#store.put(`${key}.rsm-manifest`, formatManifest(segment, indexes, this.#settings.chunkBytes))
    // The volume may have been unmounted during the upload.
    await this.identity.check()
  }

  async has(segment: RemoteSegment): Promise<boolean> {
    try {
      await this.#get(`${this.#keyOf(segment)}.rsm-manifest`)
      return true
    } catch (error) {
      if (error instanceof ObjectStoreError && error.code === 'missing') return false
      throw error
    }
  }

  async manifest(segment: RemoteSegment): Promise<Manifest> {
    return parseManifest(await this.#get(`${this.#keyOf(segment)}.rsm-manifest`), segment)
  }

  /** Empty if the segment does not have the index. */
  async index(segment: RemoteSegment, manifest: Manifest, name: IndexName): Promise<Buffer> {
    const range = manifest[name]
    const key = `${this.#keyOf(segment)}.indexes`
    if (range === null) return Buffer.alloc(0)
    if (!hasChecksums(manifest)) return range.length === 0 ? Buffer.alloc(0) : await this.#get(key, range)
    const withChecksum = { position: range.position - CHECKSUM_BYTES, length: range.length + CHECKSUM_BYTES }
    const index = verifyIndex(await this.#get(key, withChecksum))
    if (index === null) throw new BadObjectError(`checksum mismatch in the ${name} index of ${key}`)
    return index
  }

  /** Rejects unless the manifest, all indexes and all batches are valid. Downloads the whole segment. */
  async verify(segment: RemoteSegment): Promise<void> {
    await this.identity.check()
    const manifest = await this.manifest(segment)
    const reads = INDEX_NAMES.map((name) => this.index(segment, manifest, name))
    if (segment.size > 0) reads.push(this.records(segment, { position: segment.size - 1, length: 1 }))
    await Promise.all(reads)
    for (const from of new Set([this.#damagedPositions.get(segment) ?? 0, 0])) {
      const position = await findInvalidBatch(segment, from, (range) => this.records(segment, range))
      if (position === null) continue
      this.#damagedPositions.set(segment, position)
      throw new BadObjectError(`${this.#keyOf(segment)}.log has an invalid batch at position ${position}`)
    }
  }

  async records(segment: RemoteSegment, range: ByteRange): Promise<Buffer> {
    return await this.#get(`${this.#keyOf(segment)}.log`, range)
  }

  async delete(segment: RemoteSegment): Promise<void> {
    const key = this.#keyOf(segment)
    await this.identity.check()
    for (const suffix of ['.rsm-manifest', '.indexes', '.log']) await this.#store.delete(key + suffix)
  }

  close(): void {
    this.#store.close()
  }

  /** An object counts as missing only in the cluster's own store. Anywhere else, this rejects with WrongStoreError. */
  async #get(key: string, range?: ByteRange): Promise<Buffer> {
    try {
      return await this.#store.get(key, range)
    } catch (error) {
      if (error instanceof ObjectStoreError && error.code === 'missing') await this.identity.check()
      throw error
    }
  }

  #keyOf(segment: RemoteSegment): string {
    return keyOf(segment, this.#settings.keyPrefix)
  }
}
