/**
 * The directories of a machine's additional brokers. A marker file beside each one records that it was formatted, which
 * tells a new directory from one that is lost or not mounted.
 */
import { basename } from 'node:path'
import { type Disk, DiskError, replaceWhole } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { parsePartitionDir, readMetaProperties } from '@ottla/log'
import type { BrokerConfig } from '@ottla/metadata'
import { formatStorage, METADATA_LOG_DIR } from '@ottla/raft'
import { createBootstrapRecords, directoriesOf, NodeClock, NodeRandom } from '@ottla/server'
import { BROKER_DIR_PREFIX, brokerDir } from './layout.ts'

const markerOf = (dir: string): string => `${dir}.formatted`

/** The id of the broker that a directory or its marker belongs to, or null. */
export function brokerIdOf(path: string): number | null {
  const name = basename(path)
  return name.startsWith(BROKER_DIR_PREFIX) ? Number.parseInt(name.slice(BROKER_DIR_PREFIX.length), 10) : null
}

/** Looks only in the metadata directory, where every broker has data. The others may be on failed disks. */
export async function storedBrokerIds(disk: Disk, { metadataLogDir }: BrokerConfig): Promise<Set<number>> {
  return new Set((await namesIn(disk, metadataLogDir))?.flatMap((name) => brokerIdOf(name) || []))
}

/** Throws CliError if a broker's data is missing, or belongs to a broker that would not start. Changes nothing. */
export async function checkBrokerDirs(
  disk: Disk,
  [first, ...others]: readonly [BrokerConfig, ...BrokerConfig[]],
): Promise<void> {
  const stored = await storedBrokerIds(disk, first)
  for (const id of stored) {
    const isStarted = others.some(({ nodeId }) => nodeId === id)
    for (const dir of directoriesOf(first).map((parent) => brokerDir(parent, id))) {
      const state = await stateOf(disk, dir)
      if (state === 'lost') {
        throw new CliError(
          `${dir} held the data of broker ${id}, but is empty or missing. If a disk belongs there, mount it. If the data is lost or no longer needed, delete ${markerOf(dir)}`,
        )
      }
      if (isStarted || state === 'new' || state === 'unused') continue
      throw new CliError(
        `broker ${id} would not start, but ${dir} ${state === 'used' ? 'holds its partitions' : 'cannot be read'}. Start with --brokers ${stored.size + 1}. To remove the broker, first run \`ottla cluster drain ${id}\`, or delete that directory and its marker to give up its data`,
      )
    }
  }
}

/** Call this once the first broker has accepted its own directories. Throws DiskError. */
export async function formatBrokerDirs(
  disk: Disk,
  first: BrokerConfig,
  nodeId: number,
  clusterId: string,
): Promise<void> {
  const metadataLogDir = brokerDir(first.metadataLogDir, nodeId)
  for (const parent of directoriesOf(first)) {
    const dir = brokerDir(parent, nodeId)
    const state = await stateOf(disk, dir)
    // The broker reports such a directory itself.
    if (state === 'lost' || state === 'unreadable' || (await readMetaProperties(disk, parent)) === null) continue
    if (state === 'new') {
      await formatStorage({
        disk,
        clock: new NodeClock(),
        random: new NodeRandom(),
        logDirs: [dir],
        metadataLogDir,
        nodeId,
        clusterId,
        controllerEndpoints: null,
        bootstrapRecords: createBootstrapRecords()!,
        ignoreFormatted: true,
      })
    }
    if ((await disk.stat(markerOf(dir))) === null) await replaceWhole(disk, markerOf(dir), Buffer.alloc(0))
  }
}

async function stateOf(disk: Disk, dir: string): Promise<'new' | 'unused' | 'used' | 'lost' | 'unreadable'> {
  const names = await namesIn(disk, dir)
  if (names === null) return 'unreadable'
  if (names.some((name) => name !== METADATA_LOG_DIR && parsePartitionDir(name) !== null)) return 'used'
  if (names.includes('meta.properties') || names.includes(METADATA_LOG_DIR)) return 'unused'
  return (await disk.stat(markerOf(dir))) === null ? 'new' : 'lost'
}

/** null if the disk fails. */
async function namesIn(disk: Disk, dir: string): Promise<string[] | null> {
  try {
    return (await disk.list(dir)).map(({ name }) => name)
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    return error.code === 'ENOENT' ? [] : null
  }
}
