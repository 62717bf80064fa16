/** `kafka-topics`. */

import {
  type Kafka,
  KafkaError,
  type NewTopic,
  type PartitionInfo,
  type Reassignment,
  type TopicInfo,
} from '@ottla/client'
import { anyBroker } from '@ottla/client/internal'
import { CliError } from '@ottla/host/process'
import { DescribeTopicPartitionsRequestType, type DescribeTopicPartitionsResponse } from '@ottla/protocol'
import { resolveUnits } from '../input/key-values.ts'
import type { ToolOptions } from './options.ts'
import { brokerMessage, CONNECTION_OPTIONS, printLine, type Tool, withCluster } from './tool.ts'
import { topicPattern } from './topic-pattern.ts'

const ACTIONS = ['list', 'describe', 'create', 'alter', 'delete'] as const
const PARTITION_FILTERS = [
  'under-replicated-partitions',
  'unavailable-partitions',
  'under-min-isr-partitions',
  'at-min-isr-partitions',
] as const

export const topics: Tool = {
  description: 'creates, lists, describes, changes and deletes topics',
  flags: [...ACTIONS, ...PARTITION_FILTERS, 'topics-with-overrides', 'if-exists', 'if-not-exists', 'exclude-internal'],
  values: [
    ...CONNECTION_OPTIONS,
    'topic',
    'topic-id',
    'config',
    'partitions',
    'replication-factor',
    'replica-assignment',
    'partition-size-limit-per-response',
  ],
  run: async (options) => {
    const action = options.action(ACTIONS)
    if (action !== 'list' && action !== 'describe') options.required('topic')
    for (const name of ['config', 'replication-factor', 'replica-assignment']) options.needs(name, ['create'])
    options.needs('topic-id', ['describe'])
    for (const report of [...PARTITION_FILTERS, 'topics-with-overrides']) options.needs(report, ['describe'])
    const work = { list, describe, create, alter, delete: remove }[action]
    await withCluster(options, async (kafka) => {
      try {
        await work(kafka, options)
      } catch (error) {
        if (!(error instanceof KafkaError || error instanceof CliError)) throw error
        // Kafka's tool writes this line to standard output, and scripts look for it.
        printLine(`Error while executing topic command : ${brokerMessage(error)}`)
        process.exitCode = 1
      }
    })
  },
}

async function list(kafka: Kafka, options: ToolOptions): Promise<void> {
  printLine((await selectTopics(kafka, options)).map(({ name }) => name).join('\n'))
}

/** The topics selected by --topic, --topic-id and --exclude-internal. Throws CliError if --topic matches none. */
async function selectTopics(kafka: Kafka, options: ToolOptions, mustExist = false): Promise<TopicInfo[]> {
  const all = await kafka.admin().topics.list({ internal: !options.has('exclude-internal') })
  const id = options.value('topic-id')
  const pattern = options.value('topic')
  if (id === undefined && pattern === undefined) return all
  const expression = topicPattern((pattern ?? '').replaceAll(',', '|').replaceAll(/["' ]/g, ''))
  const found = all.filter((topic) => (id === undefined ? expression.matches(topic.name) : topic.id === id))
  if (found.length > 0 || !mustExist || options.has('if-exists')) return found
  throw new CliError(
    id === undefined ? `Topic '${pattern}' does not exist as expected` : `TopicId '${id}' does not exist as expected`,
  )
}

async function create(kafka: Kafka, options: ToolOptions): Promise<void> {
  const name = options.required('topic')
  if (/[._]/.test(name)) {
    printLine(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.",
    )
  }
  try {
    await kafka.admin().topics.create(newTopic(name, options))
    printLine(`Created topic ${name}.`)
  } catch (error) {
    const exists = error instanceof KafkaError && error.code === 'TOPIC_ALREADY_EXISTS'
    if (!exists || !options.has('if-not-exists')) throw error
  }
}

function newTopic(name: string, options: ToolOptions): NewTopic {
  const partitions = options.number('partitions')
  const replicationFactor = options.number('replication-factor')
  const assignment = options.value('replica-assignment')
  if (partitions !== undefined && partitions < 1) throw new CliError('The partitions must be greater than 0')
  if (replicationFactor !== undefined && (replicationFactor < 1 || replicationFactor > 32_767)) {
    throw new CliError('The replication factor must be between 1 and 32767 inclusive')
  }
  return {
    name,
    ...(partitions === undefined ? {} : { partitions }),
    ...(replicationFactor === undefined ? {} : { replicationFactor }),
    ...(assignment === undefined
      ? {}
      : { assignments: assignment.split(',').map((replicas) => replicas.split(':').map(Number)) }),
    configs: Object.fromEntries(resolveUnits(options.pairs('config'))),
  }
}

async function alter(kafka: Kafka, options: ToolOptions): Promise<void> {
  const total = options.requiredNumber('partitions')
  for (const { name } of await selectTopics(kafka, options, true)) await kafka.admin().topics.addPartitions(name, total)
}

async function remove(kafka: Kafka, options: ToolOptions): Promise<void> {
  const found = await selectTopics(kafka, options, true)
  if (found.length > 0) await kafka.admin().topics.delete(found.map(({ name }) => name))
}

async function describe(kafka: Kafka, options: ToolOptions): Promise<void> {
  const found = await selectTopics(kafka, options, true)
  if (found.length === 0) return
  const names = found.map(({ name }) => name)
  const { configs, replicas } = kafka.admin()
  const [described, moves, eligible] = await Promise.all([
    configs.describe(names.map((name) => ({ type: 'topic', name }))),
    replicas.reassignments(),
    eligibleLeaders(kafka, names),
  ])
  const isReport = PARTITION_FILTERS.some((report) => options.has(report))
  for (const topic of found) {
    const { entries } = described.find(({ name }) => name === topic.name)!
    const own = entries.filter(({ source }) => source !== 'default')
    const moveOf = (partition: number): Reassignment | undefined =>
      moves.find((move) => move.topic === topic.name && move.partition === partition)
    if (!isReport && (own.length > 0 || !options.has('topics-with-overrides'))) {
      const parts = [
        `Topic: ${topic.name}`,
        `TopicId: ${topic.id}`,
        `PartitionCount: ${topic.partitions.length}`,
        `ReplicationFactor: ${topic.partitions[0]!.replicas.length - (moveOf(0)?.adding.length ?? 0)}`,
        `Configs: ${own.map(({ name, value }) => `${name}=${value}`).join(',')}`,
      ]
      printLine(parts.join('\t'))
    }
    if (options.has('topics-with-overrides')) continue
    const minIsr = Number(entries.find(({ name }) => name === 'min.insync.replicas')?.value)
    for (const partition of topic.partitions) {
      const move = moveOf(partition.index)
      if (isReport && !matchesPartitionFilter(options, partition, move, minIsr)) continue
      const { isr, leader } = partition
      const elr = eligible?.get(`${topic.name}/${partition.index}`)
      const parts = [
        `Topic: ${topic.name}`,
        `Partition: ${partition.index}`,
        `Leader: ${leader < 0 ? 'none' : leader}`,
        `Replicas: ${partition.replicas.join(',')}`,
        `Isr: ${isr.join(',')}`,
        ...(move === undefined
          ? []
          : [`Adding Replicas: ${move.adding.join(',')}`, `Removing Replicas: ${move.removing.join(',')}`]),
        `Elr: ${elr?.eligible ?? 'N/A'}`,
        `LastKnownElr: ${elr?.lastKnown ?? 'N/A'}`,
      ]
      printLine(`\t${parts.join('\t')}`)
    }
  }
}

/**
 * The replicas that may become leader after all others have failed (KIP-966). null if the cluster does not know them.
 */
async function eligibleLeaders(
  kafka: Kafka,
  names: readonly string[],
): Promise<Map<string, { readonly eligible: string; readonly lastKnown: string }> | null> {
  const type = DescribeTopicPartitionsRequestType
  const found = new Map<string, { readonly eligible: string; readonly lastKnown: string }>()
  let left = names.toSorted()
  let cursor: ReturnType<typeof type.create>['cursor'] = null
  try {
    do {
      const topics = left.map((name) => ({ name, unknownTags: null }))
      const response: DescribeTopicPartitionsResponse = await kafka.engine.call(
        type,
        type.create({ topics, cursor }),
        anyBroker,
        { errorOf: () => 0 },
      )
      for (const { name, partitions } of response.topics) {
        for (const { partitionIndex, eligibleLeaderReplicas, lastKnownElr } of partitions) {
          const details = {
            eligible: (eligibleLeaderReplicas ?? []).join(','),
            lastKnown: (lastKnownElr ?? []).join(','),
          }
          found.set(`${name}/${partitionIndex}`, details)
        }
      }
      cursor = response.nextCursor
      left = left.filter((name) => cursor !== null && name >= cursor.topicName)
    } while (cursor !== null)
    return found
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION') return null
    throw error
  }
}

function matchesPartitionFilter(
  options: ToolOptions,
  { replicas, isr, leader }: PartitionInfo,
  reassignment: Reassignment | undefined,
  minIsr: number,
): boolean {
  const replicationFactor = replicas.length - (reassignment?.adding.length ?? 0)
  return (
    (options.has('under-replicated-partitions') && isr.length < replicationFactor) ||
    (options.has('unavailable-partitions') && leader < 0) ||
    (options.has('under-min-isr-partitions') && (leader < 0 || isr.length < minIsr)) ||
    (options.has('at-min-isr-partitions') && isr.length === minIsr)
  )
}
