/** `ottla topic`: topics, their partitions and their configs. */

import { type Kafka, KafkaError, type NewTopic, partial, type TopicInfo } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { type BackupReport, deleteCatalogEntries, planTopicDeletion, readBackups } from '@ottla/platform'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { collect } from '../input/collect.ts'
import { parseKeyValues, resolveUnits } from '../input/key-values.ts'
import { POSITION_HELP, parsePosition } from '../input/offset-position.ts'
import { parsePartitionNumber } from '../input/partition.ts'
import { parsePositiveInt } from '../input/positive-int.ts'
import { confirm, confirmPlans } from '../output/confirm.ts'
import { ALLOW_INEXACT, checkImpact, type ImpactOptions } from '../output/impact.ts'
import {
  addOutputOptions,
  escapeControls,
  formatDuration,
  formatTable,
  type OutputOptions,
  pluralize,
  print,
  printNote,
  printRows,
} from '../output/print.ts'
import { rejectMisspelledConfigs, withTopicSuggestions } from '../output/suggest.ts'
import { readTiers, TIER_COLUMNS, type TierUsage } from '../topics/tiers.ts'
import { readableTopicConfigs } from '../topics/topic-configs.ts'
import { addSetReplicationCommand } from './cluster-moves.ts'
import { addConfigCommand } from './config.ts'
import { addCatalogCommand } from './topic-catalog.ts'

export function topic(command: Command): void {
  command.description('lists, creates, configures and deletes topics').addHelpText('after', EXAMPLES)
  addLsCommand(command)
  addCreateCommand(command)
  addDescribeCommand(command)
  addCatalogCommand(command)
  addDeleteCommand(command)
  addConfigCommand(command.command('config'), 'topic')
  addAddPartitionsCommand(command)
  addSetReplicationCommand(command)
  addTrimCommand(command)
}

const EXAMPLES = `
Examples:
  ottla topic create orders -p 6 -c retention.ms=7d
  ottla topic describe orders
  ottla topic trim orders --before @-7d`

function addLsCommand(command: Command): void {
  const ls = command.command('ls').alias('list').description('lists topics')
  addOutputOptions(addClusterOptions(ls))
    .option('--internal', 'include internal topics')
    .addHelpText('after', '\nExample:\n  ottla topic ls -o json | jq -r .[].name')
    .action(async (options: ClusterOptions & OutputOptions & { readonly internal?: boolean }) => {
      await withKafka(options, async (kafka) => {
        const topics = await kafka.admin().topics.list({ internal: options.internal === true })
        printRows(topics.map(summary), options.output, {
          TOPIC: (row) => row.name,
          PARTITIONS: (row) => row.partitions,
          REPLICAS: (row) => row.replicas,
        })
        if (topics.length === 0) printNote('There are no topics yet. `ottla topic create orders` creates one.')
      })
    })
}

function summary({ name, id, partitions }: TopicInfo): {
  name: string
  partitions: number
  replicas: number
  id: string
} {
  return { name, partitions: partitions.length, replicas: partitions[0]?.replicas.length ?? 0, id }
}

interface CreateOptions extends ClusterOptions {
  readonly partitions?: string
  readonly replicationFactor?: string
  readonly topicConfig: readonly string[]
  readonly ifNotExists?: boolean
  readonly dryRun?: boolean
}

function addCreateCommand(command: Command): void {
  addClusterOptions(command.command('create').description('creates topics').argument('<name...>'))
    .option('-p, --partitions <count>', "partition count (default: the broker's num.partitions)")
    .option('-r, --replication-factor <count>', "replication factor (default: the broker's default.replication.factor)")
    .option('-c, --topic-config <key=value>', 'a topic config, such as retention.ms=7d; may be repeated', collect, [])
    .option('--if-not-exists', 'do not fail if a topic exists')
    .option('--dry-run', 'validate the request without applying it')
    .addHelpText(
      'after',
      `
Examples:
  ottla topic create orders payments -p 6 -c cleanup.policy=compact
  ottla topic create history -c remote.storage.enable=true -c retention.ms=-1 -c local.retention.ms=1d   tiered storage`,
    )
    .action(async (names: string[], options: CreateOptions) => {
      const topics = names.map((name) => newTopic(name, options))
      const validateOnly = options.dryRun === true
      await withKafka(options, async (kafka) => {
        const { succeeded, failed } = await partial(kafka.admin().topics.create(topics, { validateOnly }))
        for (const { name, partitions } of succeeded) {
          const count = partitions < 0 ? '' : ` with ${pluralize(partitions, 'partition')}`
          print(validateOnly ? `${name} can be created${count}\n` : `created ${name}${count}\n`)
        }
        for (const [name, error] of failed) {
          if (error.code === 'INVALID_CONFIG') await rejectMisspelledConfigs(Object.keys(topics[0]!.configs!))
          if (error.code !== 'TOPIC_ALREADY_EXISTS' || options.ifNotExists !== true) throw error
          print(`${name} exists already\n`)
        }
      })
    })
}

function newTopic(name: string, options: CreateOptions): NewTopic {
  return {
    name,
    ...(options.partitions === undefined ? {} : { partitions: parsePositiveInt('--partitions', options.partitions) }),
    ...(options.replicationFactor === undefined
      ? {}
      : { replicationFactor: parsePositiveInt('--replication-factor', options.replicationFactor) }),
    configs: Object.fromEntries(resolveUnits(parseKeyValues('-c', options.topicConfig))),
  }
}

function addDescribeCommand(command: Command): void {
  const describe = command
    .command('describe')
    .alias('desc')
    .description('shows the partitions, offsets and config overrides of topics')
  addOutputOptions(addClusterOptions(describe.argument('<topic...>')))
    .addHelpText('after', '\nExample:\n  ottla topic describe orders')
    .action(async (names: string[], options: ClusterOptions & OutputOptions) => {
      await withKafka(options, async (kafka) => {
        const topics = await withTopicSuggestions(kafka, async () => await describeTopics(kafka, names))
        if (options.output === 'table') {
          print(topics.map(formatDescription).join('\n'))
        } else {
          printRows(topics, options.output, { TOPIC: ({ name }) => name, PARTITIONS: (row) => row.partitions.length })
        }
      })
    })
}

interface DescribedTopic {
  readonly name: string
  readonly id: string
  readonly partitions: readonly (Partial<TierUsage> & {
    readonly partition: number
    readonly leader: number
    readonly replicas: readonly number[]
    readonly isr: readonly number[]
    /** null while the partition has no leader. */
    readonly start: number | null
    readonly end: number | null
  })[]
  readonly configs: Readonly<Record<string, string | null>>
  /** The backups that have this topic, newest first. */
  readonly backups: readonly BackupReport[]
}

async function describeTopics(kafka: Kafka, names: readonly string[]): Promise<DescribedTopic[]> {
  const { topics, offsets } = kafka.admin()
  const infos = await topics.describe(names)
  const selection = infos.flatMap(({ name, partitions }) =>
    partitions.map(({ index }) => ({ topic: name, partition: index })),
  )
  const [described, starts, ends] = await Promise.all([
    readableTopicConfigs(kafka, names),
    partial(offsets.list(selection, 'start')),
    partial(offsets.list(selection, 'end')),
  ])
  const backupsOf = await readBackups(kafka)
  const found = infos.map(({ name, id, partitions }) => {
    const offsetAt = (list: typeof starts, index: number): number | null =>
      list.succeeded.find((offset) => offset.topic === name && offset.partition === index)?.offset ?? null
    const overrides = (described.get(name) ?? []).filter(({ source }) => source === 'topic')
    return {
      name,
      id,
      partitions: partitions.map(({ index, leader, replicas, isr }) => ({
        partition: index,
        leader,
        replicas,
        isr,
        start: offsetAt(starts, index),
        end: offsetAt(ends, index),
      })),
      configs: Object.fromEntries(overrides.map((entry) => [entry.name, entry.value])),
      backups: backupsOf({ name, id }),
    }
  })
  const leaders = found.filter(isTiered).flatMap(({ partitions }) => partitions.map(({ leader }) => leader))
  if (leaders.length === 0) return found
  const tiersOf = await readTiers(kafka, leaders)
  return found.map((topic) =>
    isTiered(topic)
      ? { ...topic, partitions: topic.partitions.map((row) => ({ ...row, ...tiersOf(topic, row) })) }
      : topic,
  )
}

function isTiered({ configs }: Pick<DescribedTopic, 'configs'>): boolean {
  return configs['remote.storage.enable'] === 'true'
}

function formatDescription({ name, id, partitions, configs, backups }: DescribedTopic): string {
  const overrides = Object.entries(configs).map(([key, value]) => `${key}=${value ?? ''}`)
  const rows = formatTable(partitions, {
    PARTITION: (row) => row.partition,
    LEADER: (row) => (row.leader < 0 ? 'none' : row.leader),
    REPLICAS: (row) => row.replicas,
    'IN-SYNC': (row) => row.isr,
    START: (row) => row.start,
    END: (row) => row.end,
    RECORDS: (row) => (row.start === null || row.end === null ? null : row.end - row.start),
    ...(isTiered({ configs }) && TIER_COLUMNS),
  })
  const ages = backups.map(
    ({ url, atMs }) =>
      `last backup ${formatDuration(Math.max(0, Date.now() - atMs))!} ago, to ${escapeControls(url)}\n`,
  )
  return `${name}  ${id}\n${overrides.length === 0 ? '' : `${overrides.join(' ')}\n`}${ages.join('')}\n${rows}`
}

function addDeleteCommand(command: Command): void {
  addClusterOptions(
    command.command('delete').alias('rm').description('deletes topics and all their records').argument('<topic...>'),
  )
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText('after', '\nExample:\n  ottla topic delete orders --yes')
    .action(async (names: string[], options: ClusterOptions & { readonly yes?: boolean }) => {
      await withKafka(options, async (kafka) => {
        const { topics } = kafka.admin()
        await withTopicSuggestions(kafka, async () => await topics.describe(names))
        await confirmPlans(names, (name) => planTopicDeletion(kafka, name), options.yes)
        for (const name of await topics.delete(names)) print(`deleted ${name}\n`)
        await deleteCatalogEntries(kafka, names).catch(({ message }: Error) =>
          printNote(`warning: the catalog may still list owners and tags for these names: ${message}`),
        )
      })
    })
}

function addAddPartitionsCommand(command: Command): void {
  addClusterOptions(command.command('add-partitions').description('adds partitions to a topic').argument('<topic>'))
    .argument('<count>', 'number of partitions to add')
    .option('--dry-run', 'validate the request without applying it')
    .option(...ALLOW_INEXACT)
    .addHelpText(
      'after',
      '\nExisting keys may map to different partitions afterwards.\n\nExample:\n  ottla topic add-partitions orders 3',
    )
    .action(
      async (name: string, count: string, options: ClusterOptions & ImpactOptions & { readonly dryRun?: boolean }) => {
        const more = parsePositiveInt('<count>', count)
        await withKafka(options, async (kafka) => {
          const { topics } = kafka.admin()
          const [info] = await withTopicSuggestions(kafka, async () => await topics.describe(name))
          const total = info!.partitions.length + more
          const validateOnly = options.dryRun === true
          const { ADD_PARTITIONS_ADVICE, findApplications, impactOfAddingPartitions } = await import('@ottla/platform')
          const impact = await impactOfAddingPartitions(kafka, await findApplications(kafka), name)
          checkImpact(impact, options, ADD_PARTITIONS_ADVICE)
          await topics.addPartitions(name, total, { validateOnly })
          print(`${name} ${validateOnly ? 'can have' : 'has'} ${total} partitions\n`)
        })
      },
    )
}

interface TrimOptions extends ClusterOptions {
  readonly before: string
  readonly partition?: number
  readonly yes?: boolean
  readonly dryRun?: boolean
}

function addTrimCommand(command: Command): void {
  addClusterOptions(command.command('trim').description('deletes old records from a topic').argument('<topic>'))
    .requiredOption('--before <position>', POSITION_HELP)
    .option('-p, --partition <number>', 'trim only this partition', parsePartitionNumber)
    .option('--dry-run', 'show what would be deleted without deleting it')
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText('after', '\nExample:\n  ottla topic trim orders --before @-7d --dry-run')
    .action(async (name: string, options: TrimOptions) => {
      await withKafka(options, async (kafka) => await trim(kafka, name, options))
    })
}

async function trim(kafka: Kafka, name: string, { before, partition, yes, dryRun }: TrimOptions): Promise<void> {
  const { topics, offsets } = kafka.admin()
  const position = parsePosition(before, Date.now())
  const selection = partition === undefined ? name : { topic: name, partition }
  const [starts, ends] = await withTopicSuggestions(kafka, async () =>
    Promise.all([offsets.list(selection, 'start'), offsets.list(selection, 'end')]),
  )
  const targets = 'to' in position ? await offsets.list(selection, position.to) : null
  const plan = starts.map((start, index) => {
    const requested = 'offset' in position ? position.offset : targets![index]!.offset
    const offset = Math.min(Math.max(requested, start.offset), ends[index]!.offset)
    return {
      topic: start.topic,
      partition: start.partition,
      start: start.offset,
      offset,
      records: offset - start.offset,
    }
  })
  print(
    formatTable(plan, {
      PARTITION: (row) => row.partition,
      START: (row) => row.start,
      'NEW START': (row) => row.offset,
      DELETED: (row) => row.records,
    }),
  )
  const deleted = plan.filter(({ records }) => records > 0)
  if (dryRun === true || deleted.length === 0) return
  await confirm(
    `This deletes ${pluralize(
      deleted.reduce((sum, row) => sum + row.records, 0),
      'record',
    )} of ${name}`,
    yes,
  )
  await topics.deleteRecords(deleted).catch((error: unknown) => {
    if (!(error instanceof KafkaError) || error.code !== 'POLICY_VIOLATION') throw error
    const reason = 'its cleanup.policy must include delete, and it must not be a mirror'
    throw new CliError(`the records of topic "${name}" cannot be deleted: ${reason}`, { cause: error })
  })
}
