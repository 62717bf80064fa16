/** `ottla cluster`: shows the brokers, the health, the features and the controllers of a cluster. */

import { formatAddress } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { isUnavailableApi, type Kafka, KafkaError, type KafkaOptions } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { checkHealth, type HealthProblem } from '@ottla/platform'
import { describeLostOffsets } from '@ottla/protocol'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { UNHEALTHY_EXIT_CODE } from '../exit-codes.ts'
import {
  addOutputOptions,
  formatDuration,
  type OutputOptions,
  pluralize,
  print,
  printNote,
  printRows,
} from '../output/print.ts'
import { addAcceptLossCommand } from './cluster-accept-loss.ts'
import { addBalancerCommand } from './cluster-balancer.ts'
import { addCheckMigrationCommand } from './cluster-check-migration.ts'
import { addControllerCommands, describeQuorum } from './cluster-controllers.ts'
import { addElectUncleanCommand } from './cluster-elect.ts'
import { addDrainCommand, addRebalanceCommand } from './cluster-moves.ts'
import { findDivergedGroups, type GroupRewind } from './skipping-groups.ts'

type Options = ClusterOptions & OutputOptions

export function cluster(command: Command): void {
  command.description('checks health, manages controllers and reassigns partitions').addHelpText(
    'after',
    `
Examples:
  ottla cluster info
  ottla cluster health || echo "cluster is unhealthy"`,
  )
  const add = (
    name: string,
    description: string,
    run: (kafka: Kafka, options: Options) => Promise<void>,
    overrides: Partial<KafkaOptions> = {},
  ): void => {
    addOutputOptions(addClusterOptions(command.command(name).description(description)))
      .addHelpText('after', `\nExample:\n  ottla cluster ${name} -o json`)
      .action(
        async (options: Options) => await withKafka(options, async (kafka) => await run(kafka, options), overrides),
      )
  }
  add('info', 'lists the brokers and what they store', printInfo)
  add(
    'health',
    'checks the quorum and every broker; exits with code 10 if there is a problem',
    printHealth,
    SHORT_TIMEOUT_OPTIONS,
  )
  add('features', 'shows feature levels, such as metadata.version', printFeatures)
  add('quorum', 'shows the controllers and their lag', printQuorum)
  addControllerCommands(command)
  addElectUncleanCommand(command)
  addAcceptLossCommand(command)
  addRebalanceCommand(command)
  addDrainCommand(command)
  addBalancerCommand(command)
  addCheckMigrationCommand(command)
}

async function printInfo(kafka: Kafka, { output }: Options): Promise<void> {
  const admin = kafka.admin()
  const [{ clusterId, brokers }, topics] = await Promise.all([
    admin.cluster.describe(),
    admin.topics.list({ internal: true }),
  ])
  const sizes = await Promise.all(
    brokers.map(async ({ id, isFenced }) => (isFenced ? null : await fetchLogBytes(kafka, id))),
  )
  if (sizes.includes('unavailable')) {
    printNote('Sizes are unknown: the cluster does not support DescribeLogDirs, or denies it to this user.')
  }
  const partitions = topics.flatMap((topic) => topic.partitions)
  const rows = brokers.map((broker, index) => ({
    ...broker,
    leaders: partitions.filter(({ leader }) => leader === broker.id).length,
    replicas: partitions.filter((partition) => partition.replicas.includes(broker.id)).length,
    bytes: typeof sizes[index] === 'number' ? sizes[index] : null,
  }))
  if (output === 'json') {
    print(
      `${JSON.stringify({ clusterId, topics: topics.length, partitions: partitions.length, brokers: rows }, null, 2)}\n`,
    )
    return
  }
  if (output === 'table') print(`cluster ${clusterId}  ${topics.length} topics, ${partitions.length} partitions\n\n`)
  printRows(rows, output, {
    BROKER: (row) => row.id,
    ADDRESS: formatAddress,
    RACK: (row) => row.rack,
    LEADERS: (row) => row.leaders,
    REPLICAS: (row) => row.replicas,
    MB: (row) => (row.bytes === null ? null : Number((row.bytes / 1e6).toFixed(1))),
    STATE: (row) => (row.isFenced ? 'fenced' : sizes[rows.indexOf(row)] === null ? 'no response' : 'up'),
  })
}

/** null if the broker does not respond. Without a controller, a dead broker is not fenced. */
async function fetchLogBytes(kafka: Kafka, brokerId: number): Promise<number | 'unavailable' | null> {
  try {
    const directories = await kafka.admin().cluster.logDirectories(brokerId, { totalTimeoutMs: 5000 })
    return directories.flatMap(({ replicas }) => replicas).reduce((sum, { bytes }) => sum + bytes, 0)
  } catch (error) {
    if (error instanceof KafkaError && error.retriable) return null
    if (isUnavailableApi(error)) return 'unavailable'
    throw error
  }
}

/** A broker that hangs must not hold up the check for the usual 30 s. */
const SHORT_TIMEOUT_OPTIONS = { requestTimeoutMs: 5000, connectTimeoutMs: 3000 } as const

async function printHealth(kafka: Kafka, { output }: Options): Promise<void> {
  const skipped = new Set<string>()
  const problems = await checkHealth(kafka.engine, kafka.admin(), (check, code) => skipped.add(`${check} (${code})`))
  // Other problems can make coordinators unavailable, or are losses, whose acceptance moves the groups back.
  if (problems.every(({ problem }) => ['hanging transaction', 'tiered storage'].includes(problem))) {
    pushAll(problems, await groupProblems(kafka, skipped))
  }
  if (skipped.size > 0) printNote(`Not checked: ${[...skipped].sort().join(', ')}.`)
  if (output === 'table' && problems.length === 0) {
    const nodes = skipped.size === 0 ? 'all brokers and controllers respond' : 'all brokers respond'
    const verdict = skipped.size === 0 ? 'healthy: every' : 'partly checked: every visible'
    print(`${verdict} partition has a leader and all its replicas, and ${nodes}\n`)
    return
  }
  printRows(output === 'table' ? collapseProblems(problems) : problems, output, {
    SUBJECT: (row) => row.subject,
    PROBLEM: (row) => row.problem,
    DETAILS: (row) => row.details,
  })
  if (problems.length === 0) return
  const found = problems.filter(({ problem }) => problem !== 'not checked')
  const verdict =
    found.length > 0
      ? `not healthy: ${pluralize(found.length, 'problem')}`
      : `health unknown: ${pluralize(problems.length, 'check')} could not run`
  throw new CliError(verdict, { exitCode: UNHEALTHY_EXIT_CODE })
}

async function groupProblems(kafka: Kafka, skipped: Set<string>): Promise<HealthProblem[]> {
  let rewinds: GroupRewind[] = []
  try {
    rewinds = await findDivergedGroups(kafka)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    const { code, message } = error
    if (!isUnavailableApi(error)) {
      return [
        { kind: 'partition', subject: 'groups', problem: 'not checked', details: `may have problems: ${message}` },
      ]
    }
    skipped.add(`groups (${code})`)
  }
  return rewinds.map(({ groupId, topic, partition, committed, offset }) => ({
    kind: 'partition',
    subject: `${topic}-${partition}`,
    problem: 'group ahead',
    details: `lacks ${describeLostOffsets([{ from: offset, to: committed }])}, which group ${groupId} has read before a restore or a recreation of the topic, so it would skip new records. Run \`ottla cluster accept-loss --dry-run\``,
  }))
}

const MAX_PARTITION_ROWS = 10

/** Many partitions of one topic with the same problem must not push the cause off the screen. */
export function collapseProblems(problems: readonly HealthProblem[]): HealthProblem[] {
  const groups = Map.groupBy(problems, (problem) => {
    if (problem.kind !== 'partition') return problem
    const conditions = [...new Set(problem.outOfSync?.map(({ condition }) => String(condition)))].sort()
    return `${problem.subject.replace(/\d+$/, '')} ${problem.problem} ${conditions.join()}`
  })
  return [...groups.values()].flatMap((group) => {
    if (group.length <= MAX_PARTITION_ROWS) return group
    const first = group[0]!
    return [first, { ...first, subject: `and ${group.length - 1} more`, details: 'of this topic. -o json lists all' }]
  })
}

async function printFeatures(kafka: Kafka, { output }: Options): Promise<void> {
  printRows(await kafka.admin().cluster.features(), output, {
    FEATURE: (row) => row.name,
    LEVEL: (row) => row.level,
    MIN: (row) => row.supported.min,
    MAX: (row) => row.supported.max,
  })
}

async function printQuorum(kafka: Kafka, { output }: Options): Promise<void> {
  const { leaderId, leaderEpoch, highWatermark, voters, observers } = await describeQuorum(kafka)
  const rows = [
    ...voters.map((voter) => ({ ...voter, role: voter.nodeId === leaderId ? 'leader' : 'follower' })),
    ...observers.map((observer) => ({ ...observer, role: 'observer' })),
  ]
  if (output === 'table') print(`epoch ${leaderEpoch}, committed up to ${highWatermark}\n\n`)
  const now = Date.now()
  printRows(rows, output, {
    NODE: (row) => row.nodeId,
    ROLE: (row) => row.role,
    'LOG END': (row) => row.endOffset,
    'CAUGHT UP': (row) =>
      row.lastCaughtUp === null ? null : `${formatDuration(Math.max(0, now - row.lastCaughtUp))} ago`,
  })
}
