/** Replicates topics from another cluster. The connector syncs topic metadata, and its tasks copy the records. */
import type { Connector } from '../../connector.ts'
import { clusterSource } from '../../worker/cluster-source.ts'
import { Clusters, settingsOf, validateClusters } from './clusters.ts'
import { RemoteTopics } from './remote-topics.ts'
import { assignRoundRobin, dueJobs } from './scheduling.ts'
import { copyConfig, intervalMs, JAVA_PACKAGE, otherMirrorSettings } from './settings.ts'
import { ASSIGNED_PARTITIONS_CONFIG, copyRecords } from './source-task.ts'

/** A topic that could not be created is tried again after this time, even if `refresh.topics` takes longer. */
const CREATE_RETRY_MS = 10_000

export const mirrorSource: Connector = clusterSource({
  class: `${JAVA_PACKAGE}MirrorSourceConnector`,
  version: '1',
  config: copyConfig,
  otherSettings: otherMirrorSettings,
  validate: async (config, props) => {
    const isolation = settingsOf(props, 'source', 'consumer')['isolation.level']?.trim().toLowerCase()
    if (props['exactly.once.support'] !== 'required' || isolation === 'read_committed') {
      return await validateClusters(props, config.enabled)
    }
    return { 'exactly.once.support': 'Set consumer.isolation.level=read_committed, or aborted records will be copied' }
  },
  async *plan(context) {
    const { config, clock, signal, maxTasks } = context
    if (!config.enabled) {
      yield []
      return
    }
    await using clusters = new Clusters(context)
    const topics = new RemoteTopics(config, clusters, context.logger)
    const intervals = {
      repair: CREATE_RETRY_MS,
      refresh: intervalMs(config, 'refresh.topics'),
      configs: intervalMs(config, 'sync.topic.configs'),
      acls: intervalMs(config, 'sync.topic.acls'),
    }
    for await (const due of dueJobs(clock, signal, intervals)) {
      if (due.has('refresh') || !topics.isComplete) {
        yield assignRoundRobin(ASSIGNED_PARTITIONS_CONFIG, await topics.refresh(), maxTasks)
      }
      if (due.has('configs')) await topics.syncConfigs()
      if (due.has('acls')) await topics.syncAcls()
    }
  },
  read: copyRecords,
})
