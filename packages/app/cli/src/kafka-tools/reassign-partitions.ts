/** `kafka-reassign-partitions`, without moves between the log directories of a broker. */
import type { Admin, TopicPartition } from '@ottla/client'
import { afterMoves, fetchLayout, type Move, nameOf, planMoves, removeThrottle, setThrottle } from '@ottla/client/moves'
import { CliError } from '@ottla/host/process'
import type { ToolOptions } from './options.ts'
import { formatAssignments, readAssignments, readTopics } from './reassignment-file.ts'
import { CONNECTION_OPTIONS, printLine, type Tool, withCluster } from './tool.ts'

const ACTIONS = ['generate', 'execute', 'verify', 'cancel', 'list'] as const

export const reassignPartitions: Tool = {
  description: 'moves partitions between brokers',
  flags: [...ACTIONS, 'additional', 'preserve-throttles', 'disable-rack-aware'],
  values: [...CONNECTION_OPTIONS, 'reassignment-json-file', 'topics-to-move-json-file', 'broker-list', 'throttle'],
  run: async (options) => {
    const work = { generate, execute, verify, cancel, list }[options.action(ACTIONS)]
    options.needs('throttle', ['execute'])
    options.needs('broker-list', ['generate'])
    options.needs('generate', ['broker-list'])
    await withCluster(options, (kafka) => work(kafka.admin(), options))
  },
}

/** Starts from the current placement, whereas Kafka's tool proposes a random one. */
async function generate(admin: Admin, options: ToolOptions): Promise<void> {
  const topics = await readTopics(options.required('topics-to-move-json-file'))
  const ids = options.numbers('broker-list')!
  await requireBrokers(admin, ids)
  const layout = await fetchLayout(admin)
  const brokers = options.has('disable-rack-aware')
    ? layout.brokers.map((broker) => ({ ...broker, rack: null }))
    : layout.brokers
  const current = layout.partitions.filter(({ topic }) => topics.includes(topic))
  const missing = topics.find((name) => !current.some(({ topic }) => topic === name))
  if (missing !== undefined) throw new CliError(`Topic ${missing} not found.`)

  const known = new Set([...brokers.map(({ id }) => id), ...current.flatMap(({ replicas }) => replicas)])
  const drain = [...known].filter((id) => !ids.includes(id))
  // As with Kafka's tool, the proposal covers every partition, whatever its health at present.
  const partitions = current.map((partition) => ({
    ...partition,
    leader: partition.replicas[0]!,
    isr: partition.replicas,
  }))
  const proposed = afterMoves(current, planMoves({ brokers, partitions }, { drain, balance: 'fine' }).moves)
  printLine(`Current partition replica assignment\n${formatAssignments(current, await soleLogDirs(admin))}\n`)
  printLine(`Proposed partition reassignment configuration\n${formatAssignments(proposed)}`)
}

async function execute(admin: Admin, options: ToolOptions): Promise<void> {
  const moves = await readMoves(admin, options)
  const missing = moves.find(({ replicas }) => replicas.length === 0)
  if (missing !== undefined) throw new CliError(`Unable to find partition: ${nameOf(missing)}`)
  await requireBrokers(
    admin,
    moves.flatMap(({ target }) => target),
  )
  const active = (await fetchLayout(admin)).partitions.flatMap((partition) =>
    partition.movingTo === undefined ? [] : [{ ...partition, target: partition.movingTo }],
  )
  if (active.length > 0 && !options.has('additional')) {
    throw new CliError(
      'Cannot execute because there is an existing partition assignment. Use --additional to add to it.',
    )
  }
  printLine(`Current partition replica assignment\n\n${formatAssignments(moves, await soleLogDirs(admin))}\n`)
  printLine('Save this to use as the --reassignment-json-file option during rollback')
  const bytesPerSecond = options.number('throttle') ?? -1
  if (bytesPerSecond >= 0) {
    printLine(
      'Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.',
    )
    const throttled = new Map([...active, ...moves].map((move) => [nameOf(move), move]))
    await setThrottle(admin, [...throttled.values()], bytesPerSecond)
    printLine(`The inter-broker throttle limit was set to ${bytesPerSecond} B/s`)
  }
  await admin.replicas.reassign(moves.map(({ topic, partition, target }) => ({ topic, partition, replicas: target })))
  printLine(`Successfully started partition reassignment${pluralSuffix(moves)} for ${moves.map(nameOf).join(',')}`)
}

async function verify(admin: Admin, options: ToolOptions): Promise<void> {
  const moves = await readMoves(admin, options)
  printLine('Status of partition reassignment:')
  for (const move of moves) {
    const [name, actual, target] = [nameOf(move), move.replicas.join(','), move.target.join(',')]
    if (move.movingTo !== undefined) {
      printLine(`Reassignment of partition ${name} is still in progress.`)
    } else if (actual === target) {
      printLine(`Reassignment of partition ${name} is completed.`)
    } else {
      printLine(
        `There is no active reassignment of partition ${name}, but replica set is ${actual} rather than ${target}.`,
      )
    }
  }
  printLine('')
  await clearThrottles(admin, moves, options)
}

/** Does not validate the plan against the cluster, because a lost broker is a common reason to cancel. */
async function cancel(admin: Admin, options: ToolOptions): Promise<void> {
  const moves = await readAssignments(options.required('reassignment-json-file'))
  const moving = new Set((await admin.replicas.reassignments()).map(nameOf))
  const active = moves.filter((move) => moving.has(nameOf(move)))
  if (active.length === 0) {
    printLine('None of the specified partition reassignments are active.')
  } else {
    await admin.replicas.reassign(active.map(({ topic, partition }) => ({ topic, partition, replicas: null })))
    printLine(
      `Successfully cancelled partition reassignment${pluralSuffix(active)} for: ${active.map(nameOf).join(',')}`,
    )
  }
  process.stdout.write('None of the specified partition moves are active.')
  await clearThrottles(admin, moves, options)
}

async function list(admin: Admin): Promise<void> {
  const active = await admin.replicas.reassignments()
  printLine(active.length === 0 ? 'No partition reassignments found.' : 'Current partition reassignments:')
  for (const reassignment of active) {
    const parts = (['replicas', 'adding', 'removing'] as const)
      .filter((part) => reassignment[part].length > 0)
      .map((part) => `${part}: ${reassignment[part].join(',')}.`)
    printLine(`${nameOf(reassignment)}: ${parts.join(' ')}`)
  }
}

/** Reassignments share the throttle, so it stays until the last one has ended. */
async function clearThrottles(admin: Admin, moves: readonly TopicPartition[], options: ToolOptions): Promise<void> {
  if (options.has('preserve-throttles') || (await admin.replicas.reassignments()).length > 0) return
  const ids = (await admin.cluster.describe()).brokers.map(({ id }) => id)
  const topics = [...new Set(moves.map(({ topic }) => topic))]
  printLine(`Clearing broker-level throttles on broker${pluralSuffix(ids)} ${ids.join(',')}`)
  printLine(`Clearing topic-level throttles on topic${pluralSuffix(topics)} ${topics.join(',')}`)
  await removeThrottle(admin)
}

/** A partition that does not exist has no replicas. Its topic may have been deleted while the throttle is still set. */
async function readMoves(admin: Admin, options: ToolOptions): Promise<Move[]> {
  const assignments = await readAssignments(options.required('reassignment-json-file'))
  const placed = new Map((await fetchLayout(admin)).partitions.map((partition) => [nameOf(partition), partition]))
  const soleDirs = await soleLogDirs(admin)
  return assignments.map((assignment) => {
    const name = nameOf(assignment)
    const { topic, partition, replicas: target } = assignment
    const current = placed.get(name)
    if (current === undefined) return { topic, partition, target, replicas: [], isr: [], leader: -1, bytes: 0 }
    if (assignment.logDirs?.some((dir, index) => dir !== 'any' && dir !== soleDirs.get(target[index]!))) {
      throw new CliError(
        `${name}: this tool cannot choose log directories. Use "any" in log_dirs, or Apache Kafka's own tool`,
      )
    }
    return { ...current, target }
  })
}

/** The log directory of each broker that has only one. Kafka's rollback files name it, which is the same as `any`. */
async function soleLogDirs(admin: Admin): Promise<Map<number, string>> {
  const byBroker = Map.groupBy(await admin.cluster.logDirectories(), ({ brokerId }) => brokerId)
  return new Map([...byBroker].filter(([, dirs]) => dirs.length === 1).map(([id, [dir]]) => [id, dir!.path]))
}

async function requireBrokers(admin: Admin, ids: readonly number[]): Promise<void> {
  const { brokers } = await admin.cluster.describe()
  const unknown = ids.find((id) => !brokers.some((broker) => broker.id === id && !broker.isFenced))
  if (unknown !== undefined) throw new CliError(`Unknown broker id ${unknown}`)
}

function pluralSuffix(items: readonly unknown[]): string {
  return items.length === 1 ? '' : 's'
}
