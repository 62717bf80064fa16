/** Replays the committed metadata records once more, so that the state of every node can be compared with it. */
import { silentLogger } from '@ottla/base'
import { hashBytes, mix32 } from '@ottla/io-sim'
import { type MetadataImage, MetadataLoader } from '@ottla/metadata'
import { batchMaxTimestamp, encodeMetadataRecord, isControlBatch, type MetadataRecord } from '@ottla/protocol'
import { decodeSnapshot } from '@ottla/raft'
import { type Replay, readMetadataBatch, type StoredBatch } from '@ottla/raft/simulation'

/** Called for each committed batch of records. */
export type OnChange = (before: MetadataImage, after: MetadataImage) => void

export class ReplayedMetadata implements Replay {
  readonly #loader = new MetadataLoader(silentLogger)
  readonly #images = new Map<number, MetadataImage>()
  readonly #onChange: OnChange

  constructor(onChange: OnChange) {
    this.#onChange = onChange
  }

  /** The state after the newest committed record. */
  get image(): MetadataImage {
    return this.#loader.image
  }

  add({ baseOffset, endOffset, epoch, bytes }: StoredBatch): void {
    const records: MetadataRecord[] = []
    if (!isControlBatch(bytes, 0)) readMetadataBatch(bytes, 0, 'the committed log', records)
    const before = this.#loader.image
    this.#loader.loadBatches([
      {
        baseOffset,
        lastOffset: endOffset - 1,
        epoch,
        appendTimestamp: Number(batchMaxTimestamp(bytes, 0)),
        sizeInBytes: bytes.length,
        records,
      },
    ])
    this.#images.set(this.#loader.image.provenance.lastContainedOffset + 1, this.#loader.image)
    this.#onChange(before, this.#loader.image)
  }

  digestAt(endOffset: number): number | undefined {
    const image = this.#images.get(endOffset)
    return image === undefined ? undefined : digestOfImage(image)
  }
}

const digestCache = new WeakMap<MetadataImage, number>()

export function digestOfImage(image: MetadataImage): number {
  let digest = digestCache.get(image)
  if (digest === undefined) digestCache.set(image, (digest = digestOf(image.toRecords())))
  return digest
}

export function digestOfSnapshot(file: Buffer, name: string): number {
  return digestOf(decodeSnapshot(file, name).records)
}

/** The order of the records does not matter, because it depends on the history of a node. */
function digestOf(records: readonly MetadataRecord[]): number {
  return records.reduce((sum, record) => (sum + mix32(hashBytes(encodeMetadataRecord(record), 0))) >>> 0, 0)
}
