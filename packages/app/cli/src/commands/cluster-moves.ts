/** The commands that move partitions: `cluster rebalance`, `cluster drain` and `topic set-replication`. */
import { type Admin, type Kafka, partial } from '@ottla/client'
import {
  addedReplicas,
  afterMoves,
  type ClusterLayout,
  clientTraffic,
  copiedBytes,
  cordonForDrain,
  fetchLayout,
  type Move,
  type MoveProgress,
  type PlacedPartition,
  type PlanGoals,
  planMoves,
  removeThrottle,
  requireAllTopicsVisible,
  runMoves,
} from '@ottla/client/moves'
import { CliError } from '@ottla/host/process'
import { NodeClock } from '@ottla/io-node'
import { reportedLosses } from '@ottla/platform'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { parsePositiveInt } from '../input/positive-int.ts'
import { confirm } from '../output/confirm.ts'
import {
  addOutputOptions,
  formatDuration,
  type OutputOptions,
  pluralize,
  printNote,
  printRows,
} from '../output/print.ts'
import { formatCompact, Progress } from '../output/progress.ts'

interface MoveOptions extends ClusterOptions, OutputOptions {
  readonly throttle: string
  readonly dryRun?: boolean
  readonly yes?: boolean
}

/** Validates a command's arguments against the cluster. Throws CliError. */
type GoalsOf = (layout: ClusterLayout, admin: Admin) => PlanGoals | Promise<PlanGoals>

const DEFAULT_MB_PER_SECOND = 50
const MIN_ISR_CONFIG = 'min.insync.replicas'
const LOST_BROKER_REMEDY =
  'If their disks are lost, delete the topic, or start an empty node with the same node.id and accept the loss'
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export function addRebalanceCommand(command: Command): void {
  withMoveOptions(command.command('rebalance').description('reassigns partitions to balance the load across brokers'))
    .addHelpText('after', '\nExample:\n  ottla cluster rebalance --throttle 20')
    .action(async (options: MoveOptions) => {
      await planAndMove(options, () => ({ balance: 'fine' }))
    })
}

export function addDrainCommand(command: Command): void {
  const drain = command.command('drain').description('moves all partitions off brokers so that they can be removed')
  withMoveOptions(drain.argument('<broker...>', 'the node.id'))
    .addHelpText('after', '\nExample:\n  ottla cluster drain 3')
    .action(async (ids: string[], options: MoveOptions) => {
      await planAndMove(options, ({ brokers, partitions }) => {
        const known = new Set([...brokers.map(({ id }) => id), ...partitions.flatMap(({ replicas }) => replicas)])
        const unknown = ids.find((text) => !/^\d+$/.test(text) || !known.has(Number(text)))
        if (unknown !== undefined) {
          throw new CliError(`broker ${unknown} not found. List brokers with \`ottla cluster info\``, { exitCode: 3 })
        }
        return { drain: ids.map(Number) }
      })
    })
}

export function addSetReplicationCommand(command: Command): void {
  const set = command.command('set-replication').description('changes the replication factor of topics')
  withMoveOptions(
    set.argument('<topic...>').requiredOption('-r, --replication-factor <count>', 'the new replication factor'),
  )
    .addHelpText('after', '\nExample:\n  ottla topic set-replication orders -r 3')
    .action(async (topics: string[], options: MoveOptions & { readonly replicationFactor: string }) => {
      const factor = parsePositiveInt('--replication-factor', options.replicationFactor)
      await planAndMove(options, async ({ partitions }, admin) => {
        for (const name of topics) {
          const own = partitions.filter(({ topic }) => topic === name)
          if (own.length === 0) {
            throw new CliError(`topic ${name} not found. List topics with \`ottla topic ls\``, { exitCode: 3 })
          }
          await checkMinIsr(admin, name, own, factor)
        }
        return { replicationFactors: new Map(topics.map((name) => [name, factor])) }
      })
    })
}

async function checkMinIsr(
  admin: Admin,
  name: string,
  partitions: readonly PlacedPartition[],
  factor: number,
): Promise<void> {
  const [described] = await admin.configs.describe({ type: 'topic', name }, { keys: [MIN_ISR_CONFIG] })
  const minIsr = Number(described!.entries.find((entry) => entry.name === MIN_ISR_CONFIG)?.value ?? 1)
  const current = partitions.reduce((least, { replicas }) => Math.min(least, replicas.length), Infinity)
  const setting = `topic ${name} has ${MIN_ISR_CONFIG}=${minIsr}`
  const lower = (value: number): string =>
    `Lower it first with \`ottla topic config ${name} ${MIN_ISR_CONFIG}=${value}\``
  if (current < minIsr && current < factor) {
    throw new CliError(
      `${setting}, so writes with acks=all would fail until the new replicas have caught up. ${lower(current)}, and restore it afterwards`,
    )
  }
  if (factor < minIsr) throw new CliError(`${setting}, which exceeds the new replication factor. ${lower(factor)}`)
  if (factor === minIsr && factor < current) {
    printNote(`Warning: ${setting}, so writes with acks=all will fail whenever a replica is down.`)
  }
}

/** The effective minimum is capped at the number of replicas, which includes those that are still being copied. */
async function warnOfBlockedWrites(admin: Admin, moves: readonly Move[]): Promise<void> {
  const copying = Map.groupBy(
    moves.filter((move) => addedReplicas(move).length > 0),
    ({ topic }) => topic,
  )
  const resources = Array.from(copying.keys(), (name) => ({ type: 'topic', name }) as const)
  const { succeeded } = await partial(admin.configs.describe(resources, { keys: [MIN_ISR_CONFIG] }))
  for (const { name, entries } of succeeded) {
    const minIsr = Number(entries.find((entry) => entry.name === MIN_ISR_CONFIG)?.value ?? 1)
    if (copying.get(name)!.every(({ replicas }) => replicas.length >= minIsr)) continue
    printNote(
      `Warning: topic ${name} has fewer replicas than its ${MIN_ISR_CONFIG}=${minIsr}, so writes with acks=all will fail during the copy. Lower that setting first.`,
    )
  }
}

function withMoveOptions(command: Command): Command {
  return addOutputOptions(addClusterOptions(command))
    .option(
      '--throttle <MB/s>',
      'per-broker replication throttle that protects client traffic; 0 for no limit',
      String(DEFAULT_MB_PER_SECOND),
    )
    .option('--dry-run', 'show the plan without applying it')
    .option('-y, --yes', 'do not ask for confirmation')
}

async function planAndMove(options: MoveOptions, goalsOf: GoalsOf): Promise<void> {
  const bytesPerSecond = parseThrottle(options.throttle)
  await withKafka(options, async (kafka) => {
    const admin = kafka.admin()
    const layout = await fetchLayout(admin)
    const goals = await goalsOf(layout, admin)
    if (goals.drain?.length) await requireAllTopicsVisible(admin, 'drain a broker')
    const { moves, problems } = planMoves(layout, goals)
    const bytes = moves.reduce((sum, move) => sum + copiedBytes(move), 0)
    for (const { message } of problems) printNote(`Warning: ${message}.`)
    if (moves.length === 0) {
      printNote('There is nothing to move.')
    } else {
      showPlan(layout, moves, options)
      await warnOfBlockedWrites(admin, moves)
      if (options.dryRun === true) printNote(`${summaryOf(moves, bytes)}. Nothing was changed.`)
      else await confirm(summaryOf(moves, bytes), options.yes)
    }
    if (options.dryRun === true) return
    for (const id of await cordonForDrain(admin, goals.drain ?? [])) {
      printNote(
        `Cordoned broker ${id}, so that the balancer does not fill it again. To undo this, reset its cordoned.log.dirs.`,
      )
    }
    if (moves.length > 0) {
      await run(kafka, moves, bytes, bytesPerSecond, goals.drain)
    } else if (layout.partitions.every(({ movingTo }) => movingTo === undefined) && (await removeThrottle(admin))) {
      printNote('Removed the throttle of an earlier run.')
    }
    const unsolved = problems.find(({ kind }) => kind === 'offline' || kind === 'unreplaced')
    if (unsolved === undefined) return await requireNoLossReports(admin, goals.drain ?? [])
    const remedy = unsolved.kind === 'offline' ? `. ${LOST_BROKER_REMEDY}` : ''
    throw new CliError(`the reassignment is incomplete: ${unsolved.message}${remedy}`)
  })
}

/** A broker keeps reporting the losses of its former replicas, but the reports end when it is removed. */
async function requireNoLossReports(admin: Admin, drained: readonly number[]): Promise<void> {
  if (drained.length === 0) return
  const { brokers } = await admin.cluster.describe()
  const running = brokers.flatMap(({ id, isFenced }) => (drained.includes(id) && !isFenced ? id : []))
  const [loss] = running.length === 0 ? [] : reportedLosses(await admin.cluster.logDirectories(running))
  if (loss === undefined) return
  throw new CliError(
    `broker ${loss.brokerId} is drained, but only it knows that ${loss.topic}-${loss.partition} has lost records. Run \`ottla cluster accept-loss\` before you stop it`,
  )
}

/** Some moves only drop a replica or change the leader, and copy nothing. */
function summaryOf(moves: readonly Move[], bytes: number): string {
  const withoutCopy = moves.filter((move) => addedReplicas(move).length === 0)
  const moving = moves.length - withoutCopy.length
  const shrinking = withoutCopy.filter(({ target, replicas }) => target.length < replicas.length).length
  const others = withoutCopy.length - shrinking
  const parts = [
    moving > 0 ? `${pluralize(moving, 'partition')} will move, and ${formatCompact(bytes)}B will be copied` : '',
    shrinking > 0 ? `${pluralize(shrinking, 'partition')} will lose replicas` : '',
    others > 0 ? `${pluralize(others, 'partition')} will change leader` : '',
  ]
  return parts.filter((part) => part !== '').join('. ')
}

function outlookOf({ remainingMs }: MoveProgress): string {
  if (remainingMs === Infinity) return 'not catching up'
  return remainingMs === null ? '' : `${formatDuration(remainingMs)} left`
}

async function run(
  kafka: Kafka,
  moves: readonly Move[],
  bytes: number,
  bytesPerSecond: number | null,
  drain: PlanGoals['drain'],
): Promise<void> {
  const interrupted = new AbortController()
  const stop = (): void => interrupted.abort()
  // A second signal ends the command immediately.
  for (const signal of SIGNALS) process.once(signal, stop)
  const progress = new Progress('moving', bytes)
  let hasWarned = false
  let movedCount: number
  try {
    movedCount = await runMoves(kafka.admin(), moves, {
      bytesPerSecond,
      drain,
      progress: (current) => {
        progress.done = current.copiedBytes
        progress.revise(current.copiedBytes + current.remainingBytes, outlookOf(current))
        if (current.remainingMs !== Infinity || hasWarned) return
        hasWarned = true
        progress.note(
          'Warning: the new replicas are not catching up. Check that their brokers are running, and that --throttle exceeds the write rate.',
        )
      },
      clock: new NodeClock(),
      signal: interrupted.signal,
    })
  } finally {
    progress.end()
    for (const signal of SIGNALS) process.removeListener(signal, stop)
  }
  if (interrupted.signal.aborted) {
    const rest = 'The others remain on their original brokers. Run the command again to continue'
    throw new CliError(`stopped: ${movedCount} of ${pluralize(moves.length, 'partition')} moved. ${rest}`)
  }
  printNote(`Done: ${pluralize(movedCount, 'partition')}.`)
}

/** The table shows each broker's load before and after. Machine-readable formats list the moves. */
function showPlan(
  { brokers, partitions: before }: ClusterLayout,
  moves: readonly Move[],
  { output }: OutputOptions,
): void {
  if (output !== 'table') {
    printRows(moves, output, {
      TOPIC: (row) => row.topic,
      PARTITION: (row) => row.partition,
      FROM: (row) => row.replicas,
      TO: (row) => row.target,
      BYTES: (row) => row.bytes,
    })
    return
  }
  const after = afterMoves(before, moves)
  const change = (valueOf: (partition: PlacedPartition) => number): string => {
    const [old, next] = [before, after].map((all) =>
      formatCompact(all.reduce((sum, partition) => sum + valueOf(partition), 0)),
    )
    return old === next ? old! : `${old} → ${next}`
  }
  printRows(brokers, output, {
    BROKER: ({ id }) => id,
    RACK: ({ rack }) => rack,
    LEADERS: ({ id }) => change(({ leader }) => Number(leader === id)),
    REPLICAS: ({ id }) => change(({ replicas }) => Number(replicas.includes(id))),
    BYTES: ({ id }) => change(({ replicas, bytes }) => (replicas.includes(id) ? bytes : 0)),
    ...(before.some((partition) => clientTraffic(partition) > 0) && {
      'TRAFFIC/S': ({ id }) => change((partition) => (partition.leader === id ? clientTraffic(partition) : 0)),
    }),
  })
}

function parseThrottle(text: string): number | null {
  const megabytes = Number(text)
  if (text.trim() === '' || !(megabytes >= 0)) {
    throw new CliError(`--throttle ${text}: expected a number of megabytes per second`, { exitCode: 2 })
  }
  return megabytes === 0 ? null : Math.ceil(megabytes * 1e6)
}
