/** `ottla group`: consumer groups, their lag and their offsets. */

import { maxOf } from '@ottla/base/arrays'
import { escapeControls, shellQuote } from '@ottla/base/escape'
import {
  type GroupMember,
  type Kafka,
  type PartitionLag,
  type PlannedOffset,
  partial,
  type ResetTarget,
} from '@ottla/client'
import { CliError } from '@ottla/host/process'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { throwIfIncomplete, UNHEALTHY_EXIT_CODE } from '../exit-codes.ts'
import { collect } from '../input/collect.ts'
import { POSITION_HELP, parseDurationMs, parsePosition } from '../input/offset-position.ts'
import { confirm } from '../output/confirm.ts'
import { ALLOW_INEXACT, checkImpact, type ImpactOptions } from '../output/impact.ts'
import {
  addOutputOptions,
  formatDuration,
  formatTable,
  type OutputOptions,
  pluralize,
  print,
  printNote,
  printRows,
} from '../output/print.ts'
import { withGroupSuggestions, withTopicSuggestions } from '../output/suggest.ts'

export function group(command: Command): void {
  command.description('shows consumer groups and their lag, and resets offsets').addHelpText('after', EXAMPLES)
  addLsCommand(command)
  addDescribeCommand(command)
  addLagCommand(command.command('lag'))
  addResetCommand(command)
  addDeleteCommand(command)
}

const EXAMPLES = `
Examples:
  ottla group lag                                        all groups at a glance
  ottla group describe billing                           each partition of one group
  ottla group reset billing --topic orders --to @-1h     read the last hour again`

function addLsCommand(command: Command): void {
  addOutputOptions(addClusterOptions(command.command('ls').alias('list').description('lists groups')))
    .addHelpText('after', '\nExample:\n  ottla group ls -o csv')
    .action(async (options: ClusterOptions & OutputOptions) => {
      await withKafka(options, async (kafka) => {
        const groups = await kafka.admin().groups.list()
        printRows(groups, options.output, {
          GROUP: (row) => row.groupId,
          STATE: (row) => row.state,
          TYPE: (row) => row.type,
          PROTOCOL: (row) => row.protocolType,
          COORDINATOR: (row) => row.coordinator,
        })
        if (groups.length === 0) printNote('There are no groups yet. A group appears when its first consumer joins.')
      })
    })
}

function addDescribeCommand(command: Command): void {
  const describe = command.command('describe').alias('desc').description("shows a group's members and lag")
  addOutputOptions(addClusterOptions(describe.argument('<group>')))
    .addHelpText('after', '\nExample:\n  ottla group describe billing')
    .action(async (groupId: string, options: ClusterOptions & OutputOptions) => {
      await withKafka(options, async (kafka) => {
        const { groups } = kafka.admin()
        const [[description], lag] = await withGroupSuggestions(kafka, groupId, async () =>
          Promise.all([groups.describe(groupId), partial(groups.lag(groupId, { time: true }))]),
        )
        const { state, type, assignor, members } = description!
        if (options.output === 'table') {
          const by = assignor === '' ? '' : `, assigned by ${assignor}`
          print(`${escapeControls(`${groupId}  ${state}  ${type}, ${pluralize(members.length, 'member')}${by}`)}\n\n`)
        }
        const rows = lag.succeeded.map(partitionRow)
        if (options.output === 'json') print(`${JSON.stringify({ ...description!, partitions: rows }, null, 2)}\n`)
        else printRows(rows, options.output, type === 'share' ? SHARE_COLUMNS : PARTITION_COLUMNS)
        if (type === 'share' && options.output === 'table' && members.length > 0) {
          print(`\n${formatTable(members, MEMBER_COLUMNS)}`)
        }
        throwIfIncomplete(Array.from(lag.failed.values(), ({ message }) => message))
      })
    })
}

type PartitionRow = Omit<PartitionLag, 'member'> & {
  readonly memberId: string | null
  readonly clientId: string | null
  readonly host: string | null
}

function partitionRow({ member, ...rest }: PartitionLag): PartitionRow {
  return {
    ...rest,
    memberId: member?.memberId ?? null,
    clientId: member?.clientId ?? null,
    host: member?.host ?? null,
  }
}

const PARTITION_COLUMNS = {
  TOPIC: (row: PartitionRow) => row.topic,
  PARTITION: (row: PartitionRow) => row.partition,
  COMMITTED: (row: PartitionRow) => row.committed,
  END: (row: PartitionRow) => row.end,
  LAG: (row: PartitionRow) => row.lag,
  TIME_LAG: (row: PartitionRow) => formatDuration(row.lagMs),
  CLIENT: (row: PartitionRow) => row.clientId,
  HOST: (row: PartitionRow) => row.host,
}

/** Several members of a share group can read the same partition, so they have their own table. */
const SHARE_COLUMNS = {
  TOPIC: (row: PartitionRow) => row.topic,
  PARTITION: (row: PartitionRow) => row.partition,
  START: (row: PartitionRow) => row.committed,
  END: (row: PartitionRow) => row.end,
  LAG: (row: PartitionRow) => row.lag,
  TIME_LAG: (row: PartitionRow) => formatDuration(row.lagMs),
}

const MEMBER_COLUMNS = {
  CLIENT: (row: GroupMember) => row.clientId,
  HOST: (row: GroupMember) => row.host,
  PARTITIONS: (row: GroupMember) => row.assignment.map(({ topic, partition }) => `${topic}-${partition}`),
}

interface LagOptions extends ClusterOptions, OutputOptions {
  readonly maxTimeLag?: string
}

interface GroupLag {
  readonly group: string
  readonly state: string
  readonly topics: readonly string[]
  readonly lag: number
  readonly lagMs: number | null
}

/** Defines `ottla group lag` and its short form `ottla lag`. */
export function addLagCommand(command: Command): void {
  addOutputOptions(addClusterOptions(command.description('shows consumer lag in records and in time')))
    .argument('[group...]', 'groups to show (default: all)')
    .option(
      '--max-time-lag <duration>',
      `exit with code ${UNHEALTHY_EXIT_CODE} if a group's time lag exceeds this, such as 60s`,
    )
    .addHelpText('after', '\nExample:\n  ottla group lag billing --max-time-lag 5m || echo "billing is late"')
    .action(async (groupIds: string[], options: LagOptions) => {
      const maxLagMs = options.maxTimeLag === undefined ? null : parseDurationMs(options.maxTimeLag)
      await withKafka(options, async (kafka) => {
        const { rows, failures, unknownAges } = await lagOfGroups(kafka, groupIds)
        printRows(rows, options.output, {
          GROUP: (row) => row.group,
          STATE: (row) => row.state,
          TOPICS: (row) => row.topics,
          LAG: (row) => row.lag,
          TIME_LAG: (row) => formatDuration(row.lagMs),
        })
        if (maxLagMs === null) return throwIfIncomplete(failures)
        for (const failure of failures) printNote(failure)
        const names = rows.filter(({ lagMs }) => lagMs !== null && lagMs > maxLagMs).map((row) => row.group)
        if (names.length > 0) {
          const message = `time lag exceeds ${options.maxTimeLag}: ${names.join(', ')}`
          throw new CliError(message, { exitCode: UNHEALTHY_EXIT_CODE })
        }
        if (failures.length > 0) throw new CliError('cannot check the time lag, because some partitions failed')
        if (unknownAges.length > 0) {
          throw new CliError(
            `the time lag of ${unknownAges[0]!} is unknown. It requires READ on the topic, and a record timestamp that is not in the future`,
          )
        }
      })
    })
}

interface LagReport {
  readonly rows: readonly GroupLag[]
  /** A message for each partition that is missing from its group's totals. */
  readonly failures: readonly string[]
  /** The groups and partitions with unread records of unknown age. */
  readonly unknownAges: readonly string[]
}

async function lagOfGroups(kafka: Kafka, requested: readonly string[]): Promise<LagReport> {
  const { groups } = kafka.admin()
  const listed =
    requested.length > 0 ? requested : (await groups.list()).filter(isConsumerGroup).map(({ groupId }) => groupId)
  const failures: string[] = []
  const unknownAges: string[] = []
  const rows = await Promise.all(
    listed.map(async (groupId) =>
      withGroupSuggestions(kafka, groupId, async () => {
        const [[description], { succeeded: partitions, failed }] = await Promise.all([
          groups.describe(groupId),
          partial(groups.lag(groupId, { time: true })),
        ])
        for (const [name, { message }] of failed) failures.push(`The lag of ${groupId} omits ${name}: ${message}`)
        for (const { topic, partition, lagMs } of partitions) {
          if (lagMs === null) unknownAges.push(`${groupId} in ${topic}-${partition}`)
        }
        const times = partitions.flatMap(({ lagMs }) => (lagMs === null ? [] : [lagMs]))
        return {
          group: groupId,
          state: description!.state,
          topics: [...new Set(partitions.map((partition) => partition.topic))],
          lag: partitions.reduce((sum, partition) => sum + partition.lag, 0),
          lagMs: times.length === 0 ? null : maxOf(times),
        }
      }),
    ),
  )
  return { rows, failures, unknownAges }
}

/** Groups that only store offsets have no protocol type. Workers of Kafka Connect commit no offsets. */
function isConsumerGroup({ protocolType }: { readonly protocolType: string }): boolean {
  return ['consumer', 'streams', 'share', ''].includes(protocolType)
}

interface ResetOptions extends ClusterOptions, ImpactOptions {
  readonly topic: readonly string[]
  readonly to: string
  readonly dryRun?: boolean
  readonly yes?: boolean
}

function addResetCommand(command: Command): void {
  addClusterOptions(command.command('reset').alias('seek').description("resets a group's offsets").argument('<group>'))
    .option(
      '-t, --topic <name>',
      'reset only this topic; may be repeated (default: all that the group has read, except retry and repartition topics)',
      collect,
      [],
    )
    .requiredOption('--to <position>', `${POSITION_HELP}, or +N and -N records from the group's offset`)
    .option('--dry-run', 'show the changes without applying them')
    .option(...ALLOW_INEXACT)
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText(
      'after',
      '\nStop the consumers in the group first.\n\nExample:\n  ottla group reset billing --topic orders --to start --dry-run',
    )
    .action(async (groupId: string, options: ResetOptions) => {
      const shift = /^[+-]\d+$/.test(options.to) ? { shift: Number(options.to) } : null
      const target = shift ?? parsePosition(options.to, Date.now())
      await withKafka(options, async (kafka) => await reset(kafka, groupId, target, options))
    })
}

async function reset(kafka: Kafka, groupId: string, target: ResetTarget, options: ResetOptions): Promise<void> {
  const { topic: named, dryRun, yes } = options
  const { planOffsetChange, replayedTopics } = await import('@ottla/platform')
  const { groups } = kafka.admin()
  const committed = named.length > 0 ? [] : await groups.committed(groupId)
  const topics = named.length > 0 ? named : replayedTopics(groupId, [...new Set(committed.map(({ topic }) => topic))])
  if (topics.length === 0) {
    throw new CliError(`group "${groupId}" has no committed offsets. Specify a topic with --topic`)
  }
  const plan = await withTopicSuggestions(kafka, async () => await groups.planReset(groupId, topics, target))
  printResetPlan(plan)
  const changes = plan.filter(({ before, offset }) => before !== offset)
  const change = await planOffsetChange(kafka, groupId, changes)
  checkImpact(change, options, `To replay from empty state, run: ottla streams reset ${shellQuote(groupId)}`)
  if (dryRun === true || changes.length === 0) return
  await confirm(`This moves group ${groupId}`, yes)
  await groups.commit(groupId, change.offsets)
  print(`group ${groupId} continues at these offsets\n`)
}

export function printResetPlan(plan: readonly PlannedOffset[]): void {
  print(
    formatTable(plan, {
      TOPIC: (row) => row.topic,
      PARTITION: (row) => row.partition,
      NOW: (row) => row.before,
      NEW: (row) => row.offset,
      CHANGE: (row) => (row.before === null ? null : row.offset - row.before),
    }),
  )
}

async function warnOfStreamsState(kafka: Kafka, groupId: string): Promise<void> {
  const topics = await kafka.admin().topics.list({ internal: true })
  const { couldBeInternal } = await import('@ottla/platform')
  if (!topics.some(({ name }) => couldBeInternal(name, groupId))) return
  printNote(
    `warning: ${groupId} appears to be a Streams application. Its state is kept, and is useless without the offsets. To start from empty state: ottla streams reset ${shellQuote(groupId)}`,
  )
}

function addDeleteCommand(command: Command): void {
  addClusterOptions(
    command.command('delete').alias('rm').description('deletes groups and their offsets').argument('<group...>'),
  )
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText('after', '\nExample:\n  ottla group delete billing --yes')
    .action(async (groupIds: string[], options: ClusterOptions & { readonly yes?: boolean }) => {
      await withKafka(options, async (kafka) => {
        const { groups } = kafka.admin()
        for (const groupId of groupIds) {
          await withGroupSuggestions(kafka, groupId, async () => await groups.describe(groupId))
        }
        for (const groupId of groupIds) await warnOfStreamsState(kafka, groupId)
        await confirm(`This deletes ${groupIds.join(', ')} and the associated committed offsets`, options.yes)
        for (const groupId of await groups.delete(groupIds)) print(`deleted ${groupId}\n`)
      })
    })
}
