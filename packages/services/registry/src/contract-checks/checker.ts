/** The child process in which a broker checks records against their contract. */

import { LruCache } from '@ottla/base'
import { formats, type KnownSchema, type NamedSchema, namedSchema, SchemaError, toFramedValue } from '@ottla/schema'
import { compileStoredCheck, type Versions } from '@ottla/schema/stored-check'

export interface Definition extends Pick<KnownSchema, 'schemaType' | 'metadata' | 'ruleSet'> {
  /** A cache key, equal for equal definitions. */
  readonly token: number
  readonly text: string
  readonly needed: readonly NamedSchema[]
}

/** Records of one version. */
export interface Job {
  readonly versions: Readonly<Record<keyof Versions, Definition>>
  /** For each record the header that names its schema, which may be empty, and then its key or value. */
  readonly bytes: Uint8Array
  readonly lengths: readonly number[]
  /** No further record is started after this duration. */
  readonly maxMs: number
}

export interface JobResult {
  /** By the position in the job. */
  readonly errors: readonly (readonly [at: number, reason: string])[]
  readonly isComplete: boolean
  readonly spentMs: number
}

type Check = (bytes: Buffer, header: Buffer) => string | null

const MAX_ERRORS = 100
/** The cache limit, in schema characters. Each entry is charged `CHECK_OVERHEAD_LENGTH` extra. */
const MAX_CACHED_LENGTH = 4_000_000
const CHECK_OVERHEAD_LENGTH = 4000

const checkCache = new LruCache<string, { check: Check; size: number }>({
  maxSize: MAX_CACHED_LENGTH,
  // Even an oversized schema is cached, so that it is not compiled for every batch.
  sizeOf: ({ size }) => Math.min(size, MAX_CACHED_LENGTH),
})

function getOrCompileCheck(versions: Job['versions']): Check {
  const name = [versions.own.token, versions.lastBeforeMigration.token, versions.latest.token].join()
  return checkCache.getOrCompute(name, () => ({
    check: compileCheck(versions),
    size: CHECK_OVERHEAD_LENGTH + JSON.stringify(versions.own).length,
  })).check
}

function compileCheck(versions: Job['versions']): Check {
  const parsed = new Map<number, KnownSchema>()
  const knownOf = ({ token, text, needed, ...known }: Definition): KnownSchema => {
    if (!parsed.has(token)) {
      parsed.set(token, { ...known, schema: formats[known.schemaType]!.parse(text, needed, true) })
    }
    return parsed.get(token)!
  }
  try {
    const own = knownOf(versions.own)
    const check = compileStoredCheck({
      own,
      lastBeforeMigration: knownOf(versions.lastBeforeMigration),
      latest: knownOf(versions.latest),
    })
    return (bytes, header) => {
      try {
        return check(toFramedValue(namedSchema(bytes, header)!, own))?.message ?? null
      } catch (error) {
        // Other errors may quote the record.
        return error instanceof SchemaError ? error.message : 'it cannot be decoded'
      }
    }
  } catch (error) {
    return () => (error as Error).message
  }
}

// Signals for the process group must not interrupt the broker's shutdown. This process ends with its IPC channel.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {})

const send = (message: JobResult | 'begun'): void => void process.send!(message, undefined, {}, () => {})

process.on('message', ({ versions, bytes, lengths, maxMs }: Job) => {
  send('begun')
  const began = performance.now()
  const check = getOrCompileCheck(versions)
  const errors: [number, string][] = []
  let at = 0
  let position = bytes.byteOffset
  const next = (length: number): Buffer => Buffer.from(bytes.buffer, (position += length) - length, length)
  do {
    const header = next(lengths[2 * at]!)
    const reason = check(next(lengths[2 * at + 1]!), header)
    if (reason !== null) errors.push([at, reason])
  } while (2 * ++at < lengths.length && errors.length < MAX_ERRORS && performance.now() - began < maxMs)
  const verdict: JobResult = { errors, isComplete: 2 * at === lengths.length, spentMs: performance.now() - began }
  send(verdict)
})
