/** Uploads files without replacing other content. */
import { type Logger, type ObjectStore, ObjectStoreError } from '@ottla/base'
import { ConfigError, RetriableError } from '../../errors.ts'
import { digestOf } from '../../fingerprint.ts'
import type { S3Config } from './config.ts'

export interface FileName {
  /** The object key up to and including the first offset. */
  readonly stem: string
  readonly extension: string
}

interface UploadContext {
  readonly name: string
  readonly config: S3Config
  readonly logger: Logger
}

/**
 * A name is taken if a crash replays the file, or if its offsets were used before: by a deleted topic, another
 * cluster, or records that a restore has lost. In those cases the file gets a digest of its content in its name, which
 * keeps its own replays idempotent. Rejects with an ObjectStoreError.
 */
export async function upload(store: ObjectStore, file: FileName, bytes: Buffer, context: UploadContext): Promise<void> {
  const { config, logger, name } = context
  const key = file.stem + file.extension
  const stored = await putIfAbsent(store, key, bytes, config['enable.conditional.writes'])
  if (stored.equals(bytes)) return
  const sibling = file.stem + config['file.delim'] + digestOf([bytes]) + file.extension
  await store.put(sibling, bytes)
  const message = 'a file with the same first offset contains different records, so both are kept'
  logger.log('warn', message, {
    connector: name,
    file: sibling.slice(sibling.lastIndexOf(config['directory.delim']) + 1),
  })
}

/** Resolves to the content that the object has afterwards. */
async function putIfAbsent(store: ObjectStore, key: string, bytes: Buffer, ifAbsent: boolean): Promise<Buffer> {
  // Read first, because some servers ignore the condition.
  const before = await read(store, key)
  if (typeof before !== 'string') return before
  try {
    await store.put(key, bytes, { ifAbsent })
    return bytes
  } catch (error) {
    if (!(error instanceof ObjectStoreError) || error.code !== 'exists') throw error
  }
  const after = await read(store, key)
  if (typeof after !== 'string') return after
  if (after === 'missing') throw new RetriableError(`cannot upload ${key}: another client is writing it`)
  throw new ConfigError(
    `${key} already exists, and the connector is not permitted to read it for comparison. Grant s3:GetObject`,
  )
}

/** Without s3:ListBucket, S3 reports a missing object as refused. */
async function read(store: ObjectStore, key: string): Promise<Buffer | 'missing' | 'refused'> {
  try {
    return await store.get(key)
  } catch (error) {
    if (error instanceof ObjectStoreError && (error.code === 'missing' || error.code === 'refused')) return error.code
    throw error
  }
}
