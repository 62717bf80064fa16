/** Declares the condition of each local replica. The controller, the health check and the metrics only repeat it. */
import type { MetricSample } from '@ottla/base'
import { DIRECTORY_AWAITED, DIRECTORY_INCOMPLETE, DIRECTORY_UNVERIFIED, directoryOf } from '@ottla/metadata'
import { REPLICA_CONDITIONS, type ReplicaCondition } from '@ottla/protocol'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'
import type { SlowDisks } from './slow-disks.ts'

interface Dependencies {
  readonly id: number
  readonly replicas: ReplicaManager
  readonly slowDisks: SlowDisks
}

/** Conditions that need an operator come before those that end by themselves, because they block them. */
export function conditionOf({ id, replicas, slowDisks }: Dependencies, replica: Partition): ReplicaCondition {
  const { topic, index, log, registration } = replica
  const dir = replicas.logs.dirOf(topic, index)
  if (log === null || dir === null || !dir.online) return 'offline'
  if (log.damage !== null) return 'damaged'
  if (log.state === 'full') return 'full'
  const directory = directoryOf(registration, id)
  if (directory === DIRECTORY_INCOMPLETE || directory === DIRECTORY_AWAITED || replica.isOutdated) return 'rebuilding'
  if (directory === DIRECTORY_UNVERIFIED) return 'unverified'
  if (slowDisks.speedOf(dir.path).isSlow) return 'slow'
  return registration.isr.includes(id) ? 'healthy' : 'lagging'
}

/** Replicas whose logs are not open yet have no condition. */
export function conditionSamples(broker: Dependencies): MetricSample[] {
  const found = Map.groupBy(broker.replicas.all(), (replica) => conditionOf(broker, replica))
  return REPLICA_CONDITIONS.map((condition) => ({
    id: { group: 'ottla', type: 'replication', name: 'replicas', tags: { condition } },
    kind: 'gauge',
    value: found.get(condition)?.length ?? 0,
  }))
}
