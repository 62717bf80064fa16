/**
 * The open files of one partition. They are uploaded together, and each is named after its first offset. If a worker
 * dies between upload and commit, its successor therefore writes the same files again.
 */
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { SinkRecord, TopicOffset } from '../../connector.ts'
import { isSameSchema, type Schema } from '../../data/schema.ts'
import { DataError } from '../../errors.ts'
import type { S3Config } from './config.ts'
import type { FileContent, FileFormat } from './format.ts'
import { type Partitioner, zoneOf } from './partitioner.ts'
import type { FileName } from './upload.ts'

/** Bounds the connections when a partition spans many folders. */
const UPLOAD_CONCURRENCY = 8
/** S3 allows keys of 1024 bytes. The rest is reserved for a digest. */
const MAX_KEY_BYTES = 1000

export interface FileSettings {
  readonly config: S3Config
  readonly format: FileFormat
  readonly partitioner: Partitioner
  readonly store: (name: FileName, bytes: Buffer) => Promise<void>
  /** The time now, in epoch milliseconds. */
  readonly now: () => number
}

interface OpenFile {
  readonly name: FileName
  readonly content: FileContent
}

export class PartitionFiles {
  readonly #topic: string
  readonly #partition: number
  readonly #settings: FileSettings
  readonly #files = new Map<string, OpenFile>()
  /** The number of records in all files. */
  #recordCount = 0
  /** The folder of the last record. */
  #folder = ''
  #schema: Schema | null = null
  /** The time of the first record. */
  #firstRecordMs = 0
  /** The time at which the files are stored even if they are not full. */
  #rotateAtMs = Number.POSITIVE_INFINITY
  /** True once an upload was attempted. It may have succeeded, so a retry must have the same content. */
  #isSealed = false
  #nextOffset = 0
  /** The offset after the stored records. null if nothing was stored since the start. */
  #storedOffset: number | null = null

  constructor(topic: string, partition: number, settings: FileSettings) {
    this.#topic = topic
    this.#partition = partition
    this.#settings = settings
  }

  get stored(): readonly TopicOffset[] {
    return this.#storedOffset === null
      ? []
      : [{ topic: this.#topic, partition: this.#partition, offset: this.#storedOffset }]
  }

  /** Throws a DataError if the record does not fit. */
  async add(record: SinkRecord): Promise<void> {
    // After a failure, the worker writes the same records again.
    if (record.offset < this.#nextOffset) return
    const { partitioner } = this.#settings
    const folder = partitioner.folderOf(record)
    const time = partitioner.timeOf(record)
    if (this.#isFull() || this.#shouldRotate(folder, time) || this.#hasSchemaChanged(record)) await this.store()
    const directory = `${record.topic}/${folder}`
    let file = this.#files.get(directory)
    if (file === undefined) {
      file = {
        name: this.#nameOf(folder, record),
        content: this.#settings.format.create(record.valueSchema, this.#settings.config),
      }
      file.content.add(record)
      this.#files.set(directory, file)
    } else {
      file.content.add(record)
    }
    if (this.#recordCount === 0) {
      this.#firstRecordMs = time
      this.#rotateAtMs = Math.min(this.#nextScheduledRotationMs(), this.#wallClockRotationMs())
    }
    this.#recordCount++
    this.#folder = folder
    this.#schema = record.valueSchema
    this.#nextOffset = record.offset + 1
  }

  /** Advances past a record without writing it. */
  skip(record: SinkRecord): void {
    this.#nextOffset = Math.max(this.#nextOffset, record.offset + 1)
  }

  async storeIfFull(): Promise<void> {
    if (this.#isFull()) await this.store()
  }

  async storeIfDue(): Promise<void> {
    if (this.#isFull() || this.#settings.now() >= this.#rotateAtMs) await this.store()
  }

  async store(): Promise<void> {
    this.#isSealed = true
    const files = [...this.#files.values()]
    for (let at = 0; at < files.length; at += UPLOAD_CONCURRENCY) {
      await Promise.all(files.slice(at, at + UPLOAD_CONCURRENCY).map((file) => this.#storeOne(file)))
    }
    this.#files.clear()
    this.#isSealed = false
    this.#recordCount = 0
    this.#rotateAtMs = Number.POSITIVE_INFINITY
    this.#storedOffset = this.#nextOffset
  }

  async #storeOne({ name, content }: OpenFile): Promise<void> {
    const bytes = await content.bytes()
    await this.#settings.store(name, this.#isCompressed ? await promisify(gzip)(bytes) : bytes)
  }

  get #isCompressed(): boolean {
    const { config, format } = this.#settings
    return config['s3.compression.type'] === 'gzip' && !format.hasSchema
  }

  #isFull(): boolean {
    return this.#isSealed || this.#recordCount >= this.#settings.config['flush.size']
  }

  /** Whether the record's time requires rotating the open files. */
  #shouldRotate(folder: string, time: number): boolean {
    const interval = this.#settings.config['rotate.interval.ms']
    if (interval <= 0 || this.#recordCount === 0) return false
    return time - this.#firstRecordMs >= interval || (this.#settings.partitioner.isTimeBased && folder !== this.#folder)
  }

  #hasSchemaChanged({ valueSchema }: SinkRecord): boolean {
    return this.#settings.format.hasSchema && this.#recordCount > 0 && !isSameSchema(this.#schema, valueSchema)
  }

  #wallClockRotationMs(): number {
    const interval = this.#settings.config['rotate.interval.ms']
    return interval > 0 && this.#settings.partitioner.isWallClock
      ? this.#firstRecordMs + interval
      : Number.POSITIVE_INFINITY
  }

  /** Schedules begin at midnight. */
  #nextScheduledRotationMs(): number {
    const { now, config } = this.#settings
    const interval = config['rotate.schedule.interval.ms']
    if (interval <= 0) return Number.POSITIVE_INFINITY
    const time = now()
    return time + interval - (zoneOf(config).toLocal(time) % interval)
  }

  /** A router chooses the folder. The file keeps the original topic, because two topics can have the same offsets. */
  #nameOf(folder: string, { topic, offset }: SinkRecord): FileName {
    const { config, format } = this.#settings
    const digits = String(offset).padStart(config['filename.offset.zero.pad.width'], '0')
    const name = [this.#topic, this.#partition, digits].join(config['file.delim'])
    const extension = `${format.extension}${this.#isCompressed ? '.gz' : ''}`
    const stem = [config['topics.dir'], topic, folder, name]
      .filter((part) => part !== '')
      .join(config['directory.delim'])
    if (Buffer.byteLength(stem + extension) > MAX_KEY_BYTES) {
      throw new DataError(`the record's object key would exceed ${MAX_KEY_BYTES} bytes`)
    }
    return { stem, extension }
  }
}
