/** `ottla cluster add-controller`, `remove-controller` and `remove-node`: change a cluster's members (KIP-853). */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Address, formatAddress, ZERO_UUID } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { type Kafka, KafkaError, type Quorum, type QuorumReplica } from '@ottla/client'
import { parseAddress } from '@ottla/client/internal'
import { requireAllTopicsVisible } from '@ottla/client/moves'
import { CliError } from '@ottla/host/process'
import { controllersAmong, isCaughtUp } from '@ottla/platform'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { pluralize, print, printNote } from '../output/print.ts'

interface Options extends ClusterOptions, ConfirmOptions {
  readonly endpoint?: string
}

/** How long a new controller may take to start and catch up. */
const CATCH_UP_TIMEOUT_MS = 30_000
/** How long the quorum may take to notice that a node has stopped. */
const STOP_TIMEOUT_MS = 10_000
const FETCH_TIME_JITTER_MS = 10
const POLL_INTERVAL_MS = 500
/** A running node fetches within this many polls. */
const SILENT_ATTEMPTS = 2

export function addControllerCommands(command: Command): void {
  const add = (name: string, description: string, run: typeof addController): Command =>
    addClusterOptions(command.command(name).description(description).argument('<id>', 'the node.id'))
      .option('--dry-run', 'show the changes without applying them')
      .option('-y, --yes', 'do not ask for confirmation')
      .action(async (id: string, options: Options) => {
        if (!/^\d+$/.test(id)) throw new CliError(`invalid node id ${id}`, { exitCode: 2 })
        await withKafka(options, async (kafka) => await run(kafka, Number(id), options))
      })
  add('add-controller', 'adds a running controller to the voters, or adds it back after a disk loss', addController)
    .option(
      '--endpoint <host:port>',
      "the controller's listener (default: the endpoint of the existing voter with this id)",
    )
    .addHelpText('after', '\nExample:\n  ottla cluster add-controller 4 --endpoint node-4:9093')
  add('remove-controller', 'removes a controller from the voters', removeController).addHelpText(
    'after',
    '\nExample:\n  ottla cluster remove-controller 4',
  )
  add('remove-node', 'removes a drained and stopped node from the brokers and the voters', removeNode).addHelpText(
    'after',
    '\nRun `ottla cluster drain` and stop the node first.\n\nExample:\n  ottla cluster remove-node 4',
  )
}

async function addController(kafka: Kafka, id: number, options: Options): Promise<void> {
  const { cluster } = kafka.admin()
  const { quorum, running: added } = await waitForController(kafka, id)
  const existingVoter = quorum.voters.find(({ nodeId }) => nodeId === id)
  if (existingVoter === added) {
    printNote(`Controller ${id} is already a voter.`)
    return
  }
  if (existingVoter === undefined) await rejectBrokerOnlyNode(kafka, id)
  const address: Address | undefined =
    options.endpoint === undefined ? existingVoter?.endpoints[0] : parseAddress(options.endpoint)
  if (address === undefined) {
    throw new CliError(
      `cannot add the controller: the controller listener of node ${id} is unknown: add --endpoint HOST:PORT`,
      { exitCode: 2 },
    )
  }
  if (existingVoter !== undefined) {
    print(`The voter ${id} with the directory ${existingVoter.directoryId} will be removed. It never votes again.\n`)
  }
  print(`Controller ${id} at ${formatAddress(address)} with the directory ${added.directoryId} will be a voter.\n`)
  showVoters(quorum, [...quorum.voters.filter((voter) => voter !== existingVoter), added])
  if (!(await confirmChange(`controller ${id} will become a voter`, options))) return
  if (existingVoter !== undefined) await cluster.removeVoter(existingVoter)
  // If the controller has more listeners, it reports them itself as soon as it is a voter.
  const names = quorum.voters.find(({ nodeId }) => nodeId === quorum.leaderId)?.endpoints ?? []
  const endpoints = names.map(({ name }) => ({ name, host: address.host, port: address.port }))
  await cluster.addVoter({ ...added, endpoints })
  printNote(`Controller ${id} is a voter.`)
}

async function removeController(kafka: Kafka, id: number, options: Options): Promise<void> {
  const quorum = await requireDynamicQuorum(kafka)
  const removed = quorum.voters.find(({ nodeId }) => nodeId === id)
  if (removed === undefined) {
    throw new CliError(`controller ${id} is not a voter. List voters with \`ottla cluster quorum\``, { exitCode: 3 })
  }
  print(`The voter ${id} with the directory ${removed.directoryId} will be removed.\n`)
  showVoters(
    quorum,
    quorum.voters.filter((voter) => voter !== removed),
  )
  if (!(await confirmChange(`controller ${id} will no longer vote`, options))) return
  await kafka.admin().cluster.removeVoter(removed)
  printNote(
    `Controller ${id} is no longer a voter. Stop it, or make it only a broker. With controller.quorum.auto.join.enable, it joins again.`,
  )
}

/** Each step is skipped if it is done already, so an interrupted command can be repeated. */
async function removeNode(kafka: Kafka, id: number, options: Options): Promise<void> {
  const { cluster } = kafka.admin()
  const [{ brokers }, quorum] = await Promise.all([cluster.describe(), describeQuorum(kafka)])
  const broker = brokers.find((candidate) => candidate.id === id)
  const voter = quorum.voters.find(({ nodeId }) => nodeId === id)
  await requireDrained(kafka, id)
  if (broker === undefined && voter === undefined) {
    throw new CliError(`node ${id} not found. List nodes with \`ottla cluster info\``, { exitCode: 3 })
  }
  const isRunning = broker?.isFenced === false || !(await stopsFetching(kafka, id))
  if (isRunning) throw new CliError(`cannot remove node ${id} while it is running. Stop it first, or it will rejoin`)
  if (voter !== undefined) {
    const current = await requireDynamicQuorum(kafka)
    showVoters(
      current,
      current.voters.filter(({ nodeId }) => nodeId !== id),
    )
  }
  if (!(await confirmChange(`node ${id} will be removed from the cluster`, options))) return
  // New topics can place replicas on a fenced broker, and the prompt may have been open for a long time.
  await requireDrained(kafka, id)
  if (voter !== undefined) await cluster.removeVoter(voter)
  if (broker !== undefined) await cluster.unregisterBroker(id)
  printNote(`Node ${id} is removed. Delete its data before you reuse its id.`)
}

/**
 * A fenced broker may still run, for example while it starts. A node has stopped only once the quorum no longer counts
 * it as live, which is also the criterion of `cluster health`.
 */
async function stopsFetching(kafka: Kafka, id: number): Promise<boolean> {
  const deadline = performance.now() + STOP_TIMEOUT_MS
  while (isFollowing(await describeQuorum(kafka), id)) {
    if (performance.now() >= deadline) return false
    await sleep(POLL_INTERVAL_MS)
  }
  return true
}

function isFollowing(quorum: Quorum, id: number): boolean {
  return [...quorum.voters, ...quorum.observers].some((voter) => voter.nodeId === id && isCaughtUp(quorum, voter))
}

async function requireDrained(kafka: Kafka, id: number): Promise<void> {
  await requireAllTopicsVisible(kafka.admin(), `verify that node ${id} holds no replicas`)
  const topics = await kafka.admin().topics.list({ internal: true })
  const held = topics.flatMap(({ partitions }) => partitions).filter(({ replicas }) => replicas.includes(id))
  if (held.length > 0) {
    throw new CliError(
      `cannot remove the node: broker ${id} still holds ${pluralize(held.length, 'replica')}. Run \`ottla cluster drain ${id}\` first`,
    )
  }
}

/** Throws CliError if these voters would have no majority. Nothing could undo such a change. */
function showVoters(quorum: Quorum, voters: readonly QuorumReplica[]): void {
  const ids = (some: readonly QuorumReplica[]): string => some.map(({ nodeId }) => nodeId).join(', ') || 'none'
  const working = voters.filter((voter) => isCaughtUp(quorum, voter))
  const toleratedFailures = working.length - Math.floor(voters.length / 2) - 1
  const state = `${ids(voters)}. Caught up: ${ids(working)}`
  if (toleratedFailures < 0) {
    throw new CliError(
      `cannot change the voters: the quorum would lose its majority. The voters would be ${state}. Repair the others first`,
    )
  }
  const risk =
    toleratedFailures === 0
      ? 'If one more fails, the cluster will have no active controller'
      : `It tolerates ${pluralize(toleratedFailures, 'more failure')}`
  print(`The voters will be ${state}. ${risk}. No metadata is lost.\n`)
}

/** Without an active controller, brokers hold the request until it times out. Then this throws CliError. */
export async function describeQuorum(kafka: Kafka): Promise<Quorum> {
  try {
    return await kafka.admin().cluster.quorum()
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== 'REQUEST_TIMED_OUT') throw error
    const advice =
      'Start a majority of the controllers. If their disks are lost, see `ottla storage recover-quorum --help`'
    throw new CliError(`cannot reach an active controller. ${advice}`, { cause: error, exitCode: 6 })
  }
}

/**
 * Waits until node `id` has caught up, because the operator has usually just started it. Only a fetch from now on
 * counts, because the process with its previous disk may have stopped a moment ago.
 */
async function waitForController(kafka: Kafka, id: number): Promise<{ quorum: Quorum; running: QuorumReplica }> {
  const deadline = performance.now() + CATCH_UP_TIMEOUT_MS
  let before: Quorum | undefined
  for (let attempt = 0; performance.now() < deadline; attempt++) {
    const quorum = await requireDynamicQuorum(kafka)
    before = before?.leaderEpoch === quorum.leaderEpoch ? before : quorum
    // The leader's own entry has its current time. It converts the others anew for each response, so they can jitter.
    const sinceMs = maxOf(before.voters.map(({ lastFetch }) => lastFetch ?? 0)) + FETCH_TIME_JITTER_MS
    const isRunning = ({ lastFetch }: QuorumReplica): boolean => id === quorum.leaderId || (lastFetch ?? 0) > sinceMs
    const running = [...quorum.voters, ...quorum.observers].find(
      (replica) => replica.nodeId === id && isCaughtUp(quorum, replica) && isRunning(replica),
    )
    if (running !== undefined) return { quorum, running }
    if (attempt === SILENT_ATTEMPTS) {
      printNote(`Waiting up to ${CATCH_UP_TIMEOUT_MS / 1000} s for controller ${id} to start and to catch up.`)
    }
    await sleep(POLL_INTERVAL_MS)
  }
  const advice = 'Start it, and read its log. A new disk must be formatted with --no-initial-controllers'
  throw new CliError(`controller ${id} is not running or has not caught up yet. ${advice}`, { exitCode: 3 })
}

async function requireDynamicQuorum(kafka: Kafka): Promise<Quorum> {
  const quorum = await describeQuorum(kafka)
  if (quorum.voters.every(({ directoryId }) => directoryId !== ZERO_UUID)) return quorum
  throw new CliError(
    'cannot change the voters: the voters are fixed in controller.quorum.voters. Upgrade to a dynamic quorum first: `kafka-features.sh upgrade --feature kraft.version=1`',
  )
}

/** Brokers are observers of the quorum too. */
async function rejectBrokerOnlyNode(kafka: Kafka, id: number): Promise<void> {
  const { brokers } = await kafka.admin().cluster.describe()
  if (brokers.every((broker) => broker.id !== id) || (await controllersAmong(kafka.admin(), [id])).length > 0) return
  throw new CliError(`node ${id} is not a controller, or you lack DESCRIBE_CONFIGS to read its process.roles`)
}
