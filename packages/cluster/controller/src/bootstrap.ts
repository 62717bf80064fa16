import { ConfigResourceType, METADATA_VERSION, versionedRecord } from '@ottla/metadata'
import {
  createAbortTransactionRecord,
  createBeginTransactionRecord,
  createConfigRecord,
  createEndTransactionRecord,
  createFeatureLevelRecord,
  defaultLevelsOf,
  type MetadataRecord,
  metadataVersionNamed,
} from '@ottla/protocol'
import type { ControllerOptions } from './options.ts'
import type { ControllerState } from './state.ts'

/** 3.6-IV2: from this version on, there are metadata transactions (KIP-868). */
const TRANSACTIONS_SINCE = 14

/**
 * The features of a new cluster: those of a release (`4.3-IV0` or `4.3`), with the user's levels in place of the
 * defaults. `kafka-storage format` writes the same records into bootstrap.checkpoint. Null if the release is unknown.
 */
export function bootstrapRecords(
  release: string,
  levels: ReadonlyMap<string, number> = new Map(),
): MetadataRecord[] | null {
  const version = metadataVersionNamed(release)
  const defaults = version === null ? null : defaultLevelsOf(version.name)
  if (version === null || defaults === null) return null
  const features = new Map([...defaults, ...levels])
  // The quorum writes this feature into its own records.
  features.delete('kraft.version')
  const record = (name: string, featureLevel: number) =>
    versionedRecord('FeatureLevelRecord', createFeatureLevelRecord({ name, featureLevel }), version.level)
  const others = [...features].filter(([, level]) => level > 0).sort(([a], [b]) => (a < b ? -1 : 1))
  return [record(METADATA_VERSION, version.level), ...others.map(([name, level]) => record(name, level))]
}

/**
 * The first records of a new active controller: the bootstrap records, or the abort of a transaction that the last
 * controller left open.
 */
export function activationRecords(state: ControllerState, options: ControllerOptions): MetadataRecord[] {
  const aborted = state.isInTransaction
    ? [versionedRecord('AbortTransactionRecord', createAbortTransactionRecord({ reason: 'Controller failover' }), 30)]
    : []
  return state.isEmpty ? [...aborted, ...emptyLogRecords(options)] : aborted
}

function emptyLogRecords(options: ControllerOptions): MetadataRecord[] {
  if (options.bootstrapRecords.length === 0) {
    throw new Error('cannot bootstrap: the cluster has no metadata yet, and bootstrap.checkpoint is damaged')
  }
  const levels = new Map<string, number>()
  for (const entry of options.bootstrapRecords) {
    if (entry.type === 'FeatureLevelRecord') levels.set(entry.record.name, entry.record.featureLevel)
  }
  const level = levels.get(METADATA_VERSION) ?? 0
  const records = [...options.bootstrapRecords]
  // ELR requires the same min.insync.replicas on all brokers, so set a cluster-wide value.
  if ((levels.get('eligible.leader.replicas.version') ?? 0) >= 1) {
    const value = options.staticConfigs.get('min.insync.replicas') ?? '1'
    const fields = { resourceType: ConfigResourceType.BROKER, resourceName: '', name: 'min.insync.replicas', value }
    records.push(versionedRecord('ConfigRecord', createConfigRecord(fields), level))
  }
  if (level < TRANSACTIONS_SINCE) return records
  return [
    versionedRecord('BeginTransactionRecord', createBeginTransactionRecord({ name: 'Bootstrap records' }), level),
    ...records,
    versionedRecord('EndTransactionRecord', createEndTransactionRecord(), level),
  ]
}
