/** Reads the settings for the quorum of the metadata log from `server.properties`. */
import { type Uuid, ZERO_UUID } from '@ottla/base'
import type { BrokerConfig } from '@ottla/metadata'
import type { ControllerEndpoint, KRaftQuorumOptions, MetadataLogConfig } from '@ottla/raft'

export function metadataLogConfigOf(config: BrokerConfig): Partial<MetadataLogConfig> {
  return {
    segmentBytes: config.number('metadata.log.segment.bytes'),
    segmentMs: config.number('metadata.log.segment.ms'),
    retentionBytes: config.number('metadata.max.retention.bytes'),
    retentionMs: config.number('metadata.max.retention.ms'),
    maxBytesBetweenSnapshots: config.number('metadata.log.max.record.bytes.between.snapshots'),
    maxSnapshotIntervalMs: config.number('metadata.log.max.snapshot.interval.ms'),
  }
}

/** `directoryId` is the id of the metadata directory. `endpoints` are the controller listeners of this node. */
export function quorumSettingsOf(
  config: BrokerConfig,
  identity: { readonly clusterId: string; readonly directoryId: Uuid },
  endpoints: readonly ControllerEndpoint[],
): Omit<KRaftQuorumOptions, 'log' | 'world'> {
  const { nodeId, isController, quorumVoters, quorumBootstrapServers } = config
  // The node reaches other controllers over the first of these listeners, as in Kafka.
  const listenerName = config.controllerListenerNames[0]!
  return {
    ...identity,
    nodeId,
    isController,
    autoJoin: config.boolean('controller.quorum.auto.join.enable'),
    endpoints: isController ? endpoints : [],
    listenerName,
    staticVoters: quorumVoters.map(({ id, host, port }) => ({
      id,
      directoryId: ZERO_UUID,
      endpoints: [{ name: listenerName, host, port }],
      kraftVersions: { min: 0, max: 0 },
    })),
    bootstrapServers: quorumVoters.length > 0 ? quorumVoters : quorumBootstrapServers,
    timeouts: {
      electionTimeoutMs: config.number('controller.quorum.election.timeout.ms'),
      fetchTimeoutMs: config.number('controller.quorum.fetch.timeout.ms'),
      electionBackoffMaxMs: config.number('controller.quorum.election.backoff.max.ms'),
      requestTimeoutMs: config.number('controller.quorum.request.timeout.ms'),
      retryBackoffMs: config.number('controller.quorum.retry.backoff.ms'),
    },
  }
}
