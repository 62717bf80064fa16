/** Periodically writes to `heartbeats` in the target. Other flows replicate these records, which proves liveness. */
import type { Connector } from '../../connector.ts'
import { clusterSource } from '../../worker/cluster-source.ts'
import { Clusters, validateClusters } from './clusters.ts'
import { writeHeartbeat } from './formats.ts'
import { HEARTBEATS_TOPIC } from './names.ts'
import { dueJobs } from './scheduling.ts'
import { BYTE_RECORD_FIELDS, heartbeatConfig, intervalMs, JAVA_PACKAGE, otherMirrorSettings } from './settings.ts'

export const mirrorHeartbeat: Connector = clusterSource({
  class: `${JAVA_PACKAGE}MirrorHeartbeatConnector`,
  version: '1',
  config: heartbeatConfig,
  otherSettings: otherMirrorSettings,
  validate: (_config, props) => validateClusters(props, false),
  async *plan(context) {
    if (intervalMs(context.config, 'emit.heartbeats') === Infinity) {
      yield []
      return
    }
    await using clusters = new Clusters(context)
    await clusters.prepare('target', HEARTBEATS_TOPIC, context.config['heartbeats.topic.replication.factor'])
    yield [{}]
  },
  async *read({ config, clock, signal }) {
    const source = {
      sourceClusterAlias: config['source.cluster.alias'],
      targetClusterAlias: config['target.cluster.alias'],
    }
    for await (const _ of dueJobs(clock, signal, { beat: intervalMs(config, 'emit.heartbeats') })) {
      const timestamp = Math.floor(clock.now())
      const written = writeHeartbeat(source.sourceClusterAlias, source.targetClusterAlias, timestamp)
      yield [{ ...BYTE_RECORD_FIELDS, ...written, topic: HEARTBEATS_TOPIC, timestamp, source }]
    }
  },
})
