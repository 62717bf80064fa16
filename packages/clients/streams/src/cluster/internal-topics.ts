import { sleep } from '@ottla/base'
import { type Kafka, KafkaError } from '@ottla/client'
import { createHostedTopic } from '@ottla/platform/hosted-topic'
import { StreamsError } from '../errors.ts'
import type { InternalTopic } from '../manifest/plan.ts'

/** Brokers learn of a change to a topic some time after the controller has confirmed it. */
const METADATA_TIMEOUT_MS = 10_000
const METADATA_BACKOFF_MS = 100

/** Creates the topics that are missing, and adds partitions to the changelogs of a task that has more inputs now. */
export async function createInternalTopics(
  kafka: Kafka,
  applicationId: string,
  required: readonly InternalTopic[],
): Promise<void> {
  if (required.length === 0) return
  const { topics, configs } = kafka.admin()
  const createOrUpdate = async ({ name, partitions, configs: initial, changedConfigs: set }: InternalTopic) => {
    await createHostedTopic(kafka, { name, partitions, configs: initial }).catch(async (error: unknown) => {
      if (!(error instanceof KafkaError) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error
      if (Object.keys(set).length > 0) await configs.change({ type: 'topic', name }, { set })
    })
  }
  await Promise.all(required.map(createOrUpdate))
  const { clock } = kafka.engine.world
  const deadline = clock.monotonic() + METADATA_TIMEOUT_MS
  for (;;) {
    const infos = await kafka.engine.currentTopics(required.map(({ name }) => name))
    const wrong = required
      .map((topic, index) => ({ ...topic, found: infos[index]!.partitions.length }))
      .filter(({ found, partitions }) => found !== partitions)
    if (wrong.length === 0) return
    if (clock.monotonic() >= deadline) {
      const { name, found, partitions } = wrong[0]!
      throw new StreamsError(
        'PARTITION_COUNT_MISMATCH',
        `internal topic "${name}" has ${found} partitions instead of ${partitions}. To recompute the state, run \`ottla streams rebuild ${applicationId}\``,
      )
    }
    for (const { name, partitions } of wrong.filter((topic) => topic.found < topic.partitions)) {
      await topics.addPartitions(name, partitions).catch((error: unknown) => {
        // Another instance was faster.
        if (!(error instanceof KafkaError && error.code === 'INVALID_PARTITIONS')) throw error
      })
    }
    await sleep(clock, METADATA_BACKOFF_MS)
  }
}
