/** The part of `storage recover` and `storage accept-loss` that concerns the metadata log. */

import { hostname } from 'node:os'
import type { Uuid } from '@ottla/base'
import type { FoundLogs, LogWorld } from '@ottla/log'
import type { BrokerConfig } from '@ottla/metadata'
import { describeLostOffsets } from '@ottla/protocol'
import {
  DamagedMetadataError,
  KRAFT_VERSIONS,
  METADATA_LOG_DIR,
  readIntactMetadata,
  replaceMetadataLog,
  StoredLog,
  votersRecordOf,
} from '@ottla/raft'
import {
  controllerEndpoints,
  type RebuildOptions,
  type RebuiltTopic,
  readMetadataCopy,
  rebuildMetadata,
} from '@ottla/server'
import { storedBrokerIds } from '../machine/directories.ts'
import { escapeControls, pluralize } from '../output/print.ts'
import { formatOverrides } from './config-overrides.ts'

const METADATA_LOSS_EFFECTS = `
Every change in the lost records is reverted, including changes to ACLs, users, quotas, features and configs.
Revoked permissions and old passwords may work again, and deleted topics may return empty.
This node is taken to be the only broker. Any other broker would rename its partitions to -stray.
A topic or partition that the lost records created is unknown if its directories are lost too, and is not listed below.
Adopted topics have lost their configs, such as compaction, uploads to tiered storage and validation.
`

export interface RecoveredNode {
  readonly config: BrokerConfig
  readonly world: LogWorld
  readonly metadataDirectoryId: Uuid
  readonly logs: readonly FoundLogs[]
}

export async function isMetadataDamaged({ config: { metadataLogDir }, world }: RecoveredNode): Promise<boolean> {
  // Check read-only first, because opening the log quarantines a damaged segment.
  const { entries, committedOffset } = await readIntactMetadata(world.disk, metadataLogDir)
  if (entries.some((entry) => entry.type === 'gap' && entry.from < committedOffset)) return true
  try {
    await (await StoredLog.open({ world, metadataLogDir })).close()
    return false
  } catch (error) {
    if (error instanceof DamagedMetadataError) return true
    throw error
  }
}

export interface MetadataRebuild {
  readonly preview: string
  /** Resolves to the directory with the old files. */
  apply(): Promise<string>
}

/** Only for a cluster's only controller. Throws StorageError if a rebuild would not be safe. */
export async function planMetadataRebuild(node: RecoveredNode, options: RebuildOptions): Promise<MetadataRebuild> {
  const { config, world, logs, metadataDirectoryId: directoryId } = node
  const copy = await readMetadataCopy(world.disk, config.logDirs)
  const intact = await readIntactMetadata(world.disk, config.metadataLogDir, copy)
  const hasOtherBrokers = (await storedBrokerIds(world.disk, config)).size > 0
  const rebuilt = await rebuildMetadata(config, world, intact, logs, { ...options, hasOtherBrokers })
  const endpoints = controllerEndpoints(config, hostname())
  const voters = votersRecordOf([{ id: config.nodeId, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS }])
  const quorum = rebuilt.quorum ?? (config.quorumVoters.length > 0 ? null : { kraftVersion: 1, voters })
  const gaps = intact.entries.filter((entry) => entry.type === 'gap')
  const tail = intact.entries.at(-1)?.type === 'gap' ? ', and any later records' : ''
  const details =
    gaps.length === 0
      ? '  No metadata record is lost. The damaged files are replaced.\n'
      : `  lost:  ${describeLostOffsets(gaps, Infinity)}${tail}\n${METADATA_LOSS_EFFECTS}${rebuilt.topics.map(formatTopic).join('')}`
  return {
    preview: `${METADATA_LOG_DIR}\n${details}${formatOverrides(rebuilt.topics.flatMap(({ overrides }) => overrides))}`,
    apply: () => replaceMetadataLog(world, config.metadataLogDir, { ...rebuilt, quorum }),
  }
}

function formatTopic(topic: RebuiltTopic): string {
  const { name, isAdopted, wasCompacted, partitionCount, missingPartitions, inferredConfigs } = topic
  const configs = [...inferredConfigs].map(([key, value]) => `, ${key}=${value}`).join('')
  const sentences = [`${isAdopted ? 'adopted' : 'kept'} with ${pluralize(partitionCount, 'partition')}${configs}`]
  if (missingPartitions.length > 0) sentences.push(`Partitions without a log: ${missingPartitions.join(', ')}`)
  if (isAdopted && wasCompacted) sentences.push('It has been compacted before: check its cleanup.policy')
  return `  ${escapeControls(name)}: ${sentences.join('. ')}\n`
}
