/** `ottla group`: consumer groups, their lag and their offsets. */

import { escapeControls, shellQuote } from '@ottla/base/escape'
import type { GroupDescription, GroupMember, Kafka, PlannedOffset, ResetTarget } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import type { LagSummary, MeasuredLag } from '@ottla/platform'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { throwIfIncomplete, UNHEALTHY_EXIT_CODE } from '../exit-codes.ts'
import { collect } from '../input/collect.ts'
import { POSITION_HELP, parseDurationMs, parsePosition } from '../input/offset-position.ts'
import { confirm, confirmPlans } from '../output/confirm.ts'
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
        const { description, partitions, outOfRange } = await describeWithLag(kafka, groupId)
        const { state, type, assignor, members } = description
        if (options.output === 'table') {
          const by = assignor === '' ? '' : `, assigned by ${assignor}`
          print(`${escapeControls(`${groupId}  ${state}  ${type}, ${pluralize(members.length, 'member')}${by}`)}\n\n`)
        }
        const rows = partitions.map(partitionRow)
        if (options.output === 'json') print(`${JSON.stringify({ ...description, partitions: rows }, null, 2)}\n`)
        else printRows(rows, options.output, type === 'share' ? SHARE_COLUMNS : PARTITION_COLUMNS)
        if (type === 'share' && options.output === 'table' && members.length > 0) {
          print(`\n${formatTable(members, MEMBER_COLUMNS)}`)
        }
        if (outOfRange !== null) printNote(outOfRange)
        throwIfIncomplete(partitions.flatMap(({ error }) => error ?? []))
      })
    })
}

interface DescribedGroup {
  readonly description: GroupDescription
  readonly partitions: readonly MeasuredLag[]
  /** A message if a committed offset is outside its log. */
  readonly outOfRange: string | null
}

async function describeWithLag(kafka: Kafka, groupId: string): Promise<DescribedGroup> {
  const { describeOutOfRange, measureLag } = await import('@ottla/platform')
  const { groups } = kafka.admin()
  return await withGroupSuggestions(kafka, groupId, async () => {
    const description = (await groups.describe(groupId))[0]!
    const partitions = await measureLag(groups, await groups.partitionsOf(description, {}), {})
    const problem = describeOutOfRange(partitions)
    return { description, partitions, outOfRange: problem && `Group ${groupId} ${problem}` }
  })
}

type PartitionRow = Omit<MeasuredLag, 'member'> & {
  readonly memberId: string | null
  readonly clientId: string | null
  readonly host: string | null
}

function partitionRow({ member, ...rest }: MeasuredLag): PartitionRow {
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

interface GroupLag extends LagSummary {
  readonly group: string
  readonly state: string
  readonly topics: readonly string[]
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
        const { rows, failures, unknowns, problems } = await lagOfGroups(kafka, groupIds)
        printRows(rows, options.output, {
          GROUP: (row) => row.group,
          STATE: (row) => row.state,
          TOPICS: (row) => row.topics,
          LAG: (row) => row.lag,
          TIME_LAG: (row) => formatDuration(row.lagMs),
        })
        const partial = rows.filter(({ isPartial }) => isPartial).map((row) => row.group)
        if (partial.length > 0) printNote(`The lag is unknown in some partitions of ${partial.join(', ')}.`)
        for (const problem of problems) printNote(problem)
        if (maxLagMs === null) return throwIfIncomplete(failures)
        for (const failure of failures) printNote(failure)
        const names = rows.filter(({ lagMs }) => lagMs !== null && lagMs > maxLagMs).map((row) => row.group)
        if (names.length > 0) {
          const message = `time lag exceeds ${options.maxTimeLag}: ${names.join(', ')}`
          throw new CliError(message, { exitCode: UNHEALTHY_EXIT_CODE })
        }
        if (problems.length > 0) throw new CliError('offsets are out of range', { exitCode: UNHEALTHY_EXIT_CODE })
        if (failures.length > 0) throw new CliError('cannot check the time lag, because some partitions failed')
        if (unknowns.length > 0) throw new CliError(unknowns[0]!)
      })
    })
}

interface LagReport {
  readonly rows: readonly GroupLag[]
  /** A message for each partition that is missing from its group's totals. */
  readonly failures: readonly string[]
  /** A message for each other partition whose time lag is unknown. */
  readonly unknowns: readonly string[]
  /** A message for each group with an offset outside its log. */
  readonly problems: readonly string[]
}

async function lagOfGroups(kafka: Kafka, requested: readonly string[]): Promise<LagReport> {
  const { summarizeLag } = await import('@ottla/platform')
  const { groups } = kafka.admin()
  const listed =
    requested.length > 0 ? requested : (await groups.list()).filter(isConsumerGroup).map(({ groupId }) => groupId)
  const failures: string[] = []
  const unknowns: string[] = []
  const problems: string[] = []
  const rows = await Promise.all(
    listed.map(async (groupId) => {
      const { description, partitions, outOfRange } = await describeWithLag(kafka, groupId)
      if (outOfRange !== null) problems.push(outOfRange)
      for (const { topic, partition, lag, lagMs, error } of partitions) {
        const name = `${topic}-${partition}`
        const reason =
          lag === null
            ? 'The group has no committed offset there'
            : 'It requires READ on the topic, and a record timestamp that is not in the future'
        if (error !== null) failures.push(`The lag of ${groupId} omits ${name}: ${error}`)
        else if (lagMs === null) unknowns.push(`the time lag of ${groupId} in ${name} is unknown. ${reason}`)
      }
      const topics = [...new Set(partitions.map(({ topic }) => topic))]
      return { group: groupId, state: description.state, topics, ...summarizeLag(partitions) }
    }),
  )
  return { rows, failures, unknowns, problems }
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
        const { planGroupDeletion } = await import('@ottla/platform')
        await confirmPlans(groupIds, (groupId) => planGroupDeletion(kafka, groupId), options.yes)
        for (const groupId of await groups.delete(groupIds)) print(`deleted ${groupId}\n`)
      })
    })
}
