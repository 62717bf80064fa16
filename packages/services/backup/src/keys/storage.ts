/** Stores the keyring as `keys/GENERATION`. Writers use compare-and-swap, so runs and erasures need no lock. */

import { maxOf } from '@ottla/base/arrays'
import { type Archive, hasCode, serializeObject } from '../archive.ts'
import { BackupError, type Keyring, type Run, type SavedKey, zeroPad } from '../format.ts'
import { keysSchema, savedKeySchema } from '../schemas.ts'
import { emptyKeyring } from './keyring.ts'

const MAX_ATTEMPTS = 10
const keyringPath = (generation: number): string => `keys/${zeroPad(generation)}`

/** The cluster that the keyring must belong to, and its minimum generation. With 0, it need not exist yet. */
export type ExpectedKeyring = Pick<Run, 'clusterId' | 'keys'>

/** Reads the newest generation. Rejects with a BackupError if it is missing, damaged or from another cluster. */
export async function readKeyring(archive: Archive, expected: ExpectedKeyring): Promise<Keyring> {
  const keyring = (await findKeyring(archive, expected.keys)) ?? emptyKeyring(expected.clusterId)
  if (keyring.clusterId === expected.clusterId) return keyring
  throw new BackupError(
    `${archive.url}/keys holds the encryption keys of cluster ${keyring.clusterId}, not ${expected.clusterId}. Use another prefix`,
  )
}

/** Reads the keyring of whichever cluster the backup belongs to. A first run that crashed may have left only that. */
export async function openKeyring(archive: Archive): Promise<Keyring> {
  const lastRun = await archive.lastNumber()
  const keyring = lastRun === 0 ? await findKeyring(archive, 0) : await readKeyring(archive, await archive.run(lastRun))
  if (keyring === null) throw archive.noBackup()
  return keyring
}

/**
 * Stores the generation that `next` derives from the newest one, and deletes the older generations. `next` is called
 * again after a conflict, possibly with a keyring that already includes its change.
 */
export async function updateKeyring(
  archive: Archive,
  expected: ExpectedKeyring,
  next: (keyring: Keyring) => Keyring | Promise<Keyring>,
): Promise<Keyring> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const { generation, keys, ...header } = await next(await readKeyring(archive, expected))
    const lines = keys.map((key) => Buffer.from(`${JSON.stringify(key)}\n`))
    if (!(await archive.putIfAbsent(keyringPath(generation), serializeObject(header, lines)))) continue
    // The older generations are the only other copy, so they stay until a newer one has been read back.
    const newest = await readKeyring(archive, { clusterId: expected.clusterId, keys: generation })
    for (const old of await archive.numbers('keys')) {
      if (old < newest.generation) await archive.delete(keyringPath(old))
    }
    // Otherwise the number may have been free only because faster writers had already used and deleted it.
    if (newest.generation === generation) return newest
  }
  throw contentionError(archive)
}

async function findKeyring(archive: Archive, minGeneration: number): Promise<Keyring | null> {
  const newest = async (): Promise<number> => Math.max(minGeneration, maxOf(await archive.numbers('keys')))
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    const generation = await newest()
    if (generation === 0) return null
    // Between the listing and the read, a writer may delete this generation, and a slow one may even reuse its number.
    try {
      const keyring = await readGeneration(archive, generation)
      if ((await newest()) === generation) return keyring
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !hasCode((error as Error).cause ?? {}, 'missing')) throw error
    }
  }
  throw contentionError(archive)
}

async function readGeneration(archive: Archive, generation: number): Promise<Keyring> {
  const path = keyringPath(generation)
  const { value: header, rest } = await archive.read(path, keysSchema)
  const keys: SavedKey[] = []
  for (let position = 0; position < rest.length;) {
    const end = rest.indexOf('\n', position)
    if (end < 0) throw archive.damaged(path, 'its last line is incomplete')
    keys.push(archive.parse(path, savedKeySchema, rest.toString('utf8', position, end)))
    position = end + 1
  }
  return { ...header, generation, keys }
}

function contentionError(archive: Archive): BackupError {
  return new BackupError(`cannot update the keyring: other processes keep writing to ${archive.url}/keys. Try again`)
}
