/** Reads and writes the objects of a backup, with checksums and retries. */
import { backoffMs, type Clock, crc32c, type ObjectStore, ObjectStoreError, sleep, TokenBucket } from '@ottla/base'
import { batchMagic, batchNextOffset, nextBatch } from '@ottla/protocol'
import * as v from 'valibot'
import { BackupError, type Chunk, FORMAT_VERSION, type Run, zeroPad } from './format.ts'
import { migrateObject } from './migration.ts'
import { headSchema, runSchema } from './schemas.ts'
import { batchesOf } from './work.ts'

const MAX_ATTEMPTS = 6
const HEAD_KEY = 'backup.json'
const NEWLINE = 0x0a
const runKey = (number: number): string => `runs/${zeroPad(number)}.json`
const checkpointKey = (number: number): string => `checkpoints/${zeroPad(number)}.json`

/** Serializes an object: a line with the format version and checksum, a line with `value`, then `rest`. */
export function serializeObject(value: object, rest: readonly Buffer[] = []): Buffer {
  const body = Buffer.concat([Buffer.from(`${JSON.stringify(value)}\n`), ...rest])
  return Buffer.concat([
    Buffer.from(`${JSON.stringify({ ottlaBackup: FORMAT_VERSION, crc32c: crc32c(body) })}\n`),
    body,
  ])
}

export const hasCode = (error: unknown, code: string): boolean => (error as { code?: unknown }).code === code

export class Archive {
  readonly url: string
  readonly #store: ObjectStore
  readonly #clock: Clock
  readonly #bandwidth: TokenBucket

  /** `bytesPerSecond` limits the average rate at which chunks are read and written. */
  constructor(store: ObjectStore, clock: Clock, bytesPerSecond: number = Infinity) {
    this.#bandwidth = new TokenBucket({ perSecond: bytesPerSecond, burst: bytesPerSecond })
    this.url = store.url
    this.#store = store
    this.#clock = clock
  }

  async put(key: string, bytes: Buffer): Promise<void> {
    await this.#throttle(bytes.length)
    await this.#withRetries(() => this.#store.put(key, bytes))
  }

  /** Resolves to false if the key exists, possibly from an earlier attempt of this call whose response was lost. */
  async putIfAbsent(key: string, bytes: Buffer): Promise<boolean> {
    try {
      await this.#withRetries(() => this.#store.put(key, bytes, { ifAbsent: true }))
      return true
    } catch (error) {
      if (hasCode(error, 'exists')) return false
      throw error
    }
  }

  delete(key: string): Promise<void> {
    return this.#withRetries(() => this.#store.delete(key))
  }

  async keys(prefix: string): Promise<string[]> {
    return [...(await this.sizes(prefix)).keys()]
  }

  /** The sizes of the objects under `prefix`, by key. */
  sizes(prefix: string): Promise<Map<string, number>> {
    return this.#withRetries(async () => {
      const sizes = new Map<string, number>()
      for await (const { key, size } of this.#store.list(prefix)) sizes.set(key, size)
      return sizes
    })
  }

  /** The numbers in the keys of a folder, in ascending order. */
  async numbers(folder: 'runs' | 'keys' | 'checkpoints'): Promise<number[]> {
    return (await this.keys(`${folder}/`)).flatMap((key) => /^\w+\/(\d{10})(\.json)?$/.exec(key)?.[1] ?? []).map(Number)
  }

  /** Reads an object written by `serializeObject`, and verifies its checksum. */
  async read<T>(key: string, schema: v.GenericSchema<unknown, T>): Promise<{ value: T; rest: Buffer }> {
    const bytes = await this.#get(key)
    const body = bytes.subarray(bytes.indexOf(NEWLINE) + 1)
    const firstLine = bytes.toString('latin1', 0, bytes.length - body.length)
    // A later format may have another header or checksum, and must not be reported as damage.
    const version = Number(/^\{"ottlaBackup":(\d+)/.exec(firstLine)?.[1])
    if (version > FORMAT_VERSION) {
      throw new BackupError(`${this.url}/${key} uses format version ${version}. Use a newer version of Ottla`)
    }
    const header = /^\{"ottlaBackup":\d+,"crc32c":(\d+)\}\n$/.exec(firstLine)
    if (header === null || Number(header[1]) !== crc32c(body)) throw this.damaged(key, 'checksum mismatch')
    const end = body.indexOf(NEWLINE)
    return this.#checked(key, () => {
      const stored = { value: JSON.parse(body.toString('utf8', 0, end)) as unknown, rest: body.subarray(end + 1) }
      const { value, rest } = migrateObject(key, version, stored)
      return { value: v.parse(schema, value), rest }
    })
  }

  /** Parses a line of the object `key`. */
  parse<T>(key: string, schema: v.GenericSchema<unknown, T>, json: string): T {
    return this.#checked(key, () => v.parse(schema, JSON.parse(json)))
  }

  #checked<T>(key: string, parse: () => T): T {
    try {
      return parse()
    } catch (error) {
      throw this.damaged(key, (error as Error).message)
    }
  }

  /** Resolves to the batches that end after `from`. */
  async chunk({ key, size, from, crc32c: checksum }: Chunk): Promise<Buffer[]> {
    const bytes = await this.#get(key)
    await this.#throttle(bytes.length)
    if (bytes.length !== size || crc32c(bytes) !== checksum) throw this.damaged(key, 'checksum mismatch')
    return [...batchesOf(this.#batches(key, bytes))].filter((batch) => batchNextOffset(batch, 0) > from)
  }

  /** Throws unless `bytes` consists of complete batches. */
  #batches(key: string, bytes: Buffer): Buffer {
    for (let at = 0, size = 0; at < bytes.length; at += size) {
      size = nextBatch(bytes, at)
      if (size <= 0 || batchMagic(bytes, at) !== 2) throw this.damaged(key, `it has no batch at position ${at}`)
    }
    return bytes
  }

  /** The number of the last run, or 0. */
  async lastNumber(): Promise<number> {
    const head = (await this.keys(HEAD_KEY)).includes(HEAD_KEY) ? (await this.read(HEAD_KEY, headSchema)).value.run : 0
    return Math.max(head, (await this.numbers('runs')).at(-1) ?? 0)
  }

  async run(number: number): Promise<Run> {
    const { value } = await this.read(runKey(number), runSchema)
    if (value.number !== number) throw this.damaged(runKey(number), `it belongs to run ${value.number}`)
    return value
  }

  /** The number of the oldest run that has not been pruned. */
  async firstNumber(): Promise<number> {
    return (await this.numbers('checkpoints')).at(-1) ?? 1
  }

  /** Reads the retained runs. The first includes the chunks that it inherits. Rejects if there are none. */
  async runs(): Promise<Run[]> {
    for (;;) {
      const first = await this.firstNumber()
      const [result] = await Promise.allSettled([this.#runsFrom(first)])
      // A concurrent prune may have deleted some of them.
      if ((await this.firstNumber()) > first) continue
      if (result.status === 'rejected') throw result.reason
      return result.value
    }
  }

  /** Makes a consolidated run the oldest one. It is read back, because its predecessors are about to be deleted. */
  async writeCheckpoint(run: Run): Promise<void> {
    await this.putIfAbsent(checkpointKey(run.number), serializeObject(v.parse(runSchema, run)))
    await this.runs()
  }

  /** Resolves to false if another attempt has already committed this run number. */
  async commit(run: Run): Promise<boolean> {
    // Validate first: one unreadable run would make the whole backup unusable.
    const isNew = await this.putIfAbsent(runKey(run.number), serializeObject(v.parse(runSchema, run)))
    if (!isNew && (await this.run(run.number)).attempt !== run.attempt) return false
    // The number may have been free only because faster runs had used it, and a prune had deleted theirs.
    if ((await this.firstNumber()) > run.number) {
      throw new BackupError(
        `cannot commit run ${run.number} of ${this.url}: newer runs have superseded it, and it is already pruned`,
      )
    }
    await this.put(HEAD_KEY, serializeObject({ run: run.number }))
    return true
  }

  noBackup(): BackupError {
    return new BackupError(
      `no backup found at ${this.url}. Check the bucket and the prefix, or run: ottla backup create`,
    )
  }

  damaged(key: string, reason: string): BackupError {
    return new BackupError(`${this.url}/${key} is damaged: ${reason}. ${DAMAGED_BACKUP_ADVICE}`)
  }

  async #runsFrom(first: number): Promise<Run[]> {
    const last = await this.lastNumber()
    if (last === 0) throw this.noBackup()
    const runs = [await this.run(first)]
    if (first > 1) {
      const { value: checkpoint } = await this.read(checkpointKey(first), runSchema)
      if (checkpoint.number !== first || checkpoint.attempt !== runs[0]!.attempt) {
        throw this.damaged(checkpointKey(first), 'it belongs to another backup')
      }
      runs[0] = checkpoint
    }
    for (let number = first + 1; number <= last; number++) {
      const run = await this.run(number)
      if (run.previous !== runs.at(-1)!.attempt) throw this.damaged(runKey(number), 'it belongs to another backup')
      runs.push(run)
    }
    return runs
  }

  async #throttle(bytes: number): Promise<void> {
    const nowMs = this.#clock.monotonic()
    this.#bandwidth.take(bytes, nowMs)
    const delayMs = this.#bandwidth.throttleTimeMs(nowMs)
    if (delayMs > 0) await sleep(this.#clock, delayMs)
  }

  async #get(key: string): Promise<Buffer> {
    try {
      return await this.#withRetries(() => this.#store.get(key))
    } catch (error) {
      throw hasCode(error, 'missing')
        ? new BackupError(`${this.url}/${key} is missing. ${DAMAGED_BACKUP_ADVICE}`, { cause: error })
        : error
    }
  }

  async #withRetries<T>(call: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await call()
      } catch (error) {
        if (!(error instanceof ObjectStoreError) || !error.retriable || tries === MAX_ATTEMPTS) throw error
        await sleep(this.#clock, backoffMs(tries, 100, 5000))
      }
    }
  }
}

const DAMAGED_BACKUP_ADVICE = 'Recover it from a copy of the store, or create a new backup under another prefix'
