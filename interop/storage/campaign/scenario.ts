// Takes one cluster through its rounds: load, a fault, a stop, damage, a restart and the verdict.
import { readdirSync } from 'node:fs'
import { Out } from '../../harness/bytes.ts'
import { sleep } from '../../harness/process.ts'
import { Seeded } from '../faults/schedule.ts'
import { connect } from './client.ts'
import { type ClusterNode, type ClusterOptions, stopCleanly } from './cluster.ts'
import { type Damage, damageFiles, damagePartition, deleteInUse, linkPartition } from './damage.ts'
import type { Trap } from './interposer.ts'
import { type Contents, TRANSACTION_STATE, TRANSACTIONAL } from './ledger.ts'
import { Operator } from './operator.ts'
import { Outages, SPACE_REMEDIES } from './outages.ts'
import { isDestructive, type RoundPlan } from './plan.ts'
import { BLIND_SPOT_MS, describeLosses, judge, type Outcome, PROGRESS_TIMEOUT_MS, Violation } from './verdict.ts'
import { TOPICS, Workload } from './workload.ts'

const ALTER_REPLICA_LOG_DIRS = 34
const ALL_CALLS: Trap['calls'] = ['flush', 'write', 'rename', 'unlink', 'truncate']
/** How long a fault gets to take effect. */
const FAULT_WINDOW_MS = 6000
/** All outlast a broker session. The longest also outlasts the controller's wait for a second replica. */
const ALONE_MS = [15_000, 15_000, 45_000]

export interface RoundResult {
  outcome: Outcome | 'failed'
  details: string
  acknowledgements: number
  /** False if the planned fault did not occur within its window. */
  hasFaultOccurred: boolean
  damages: Damage[]
  remedies: readonly string[]
  /** What the incident chose by itself, such as the way of freeing space. */
  variant: string | null
  /** The longest time from a last fault or remedy until the cluster was healthy and writable. */
  healingMs: number
}

/** Resolves to false if `condition` does not hold within the fault window. */
async function occurs(condition: () => boolean): Promise<boolean> {
  const deadline = Date.now() + FAULT_WINDOW_MS
  while (!condition() && Date.now() < deadline) await sleep(20)
  return condition()
}

function trap(node: ClusterNode, settings: Trap): Promise<boolean> {
  node.interposer.arm(settings)
  const isFatal = settings.action === 'crash' || settings.action === 'tear'
  return occurs(() => (isFatal ? !node.isRunning : !node.interposer.isArmed))
}

/** KafkaJS lacks this API. */
async function moveTopics(node: ClusterNode, logDir: string, usesSasl: boolean): Promise<void> {
  const request = new Out().i32(1).text(logDir).i32(TOPICS.length)
  for (const { topic, numPartitions } of TOPICS) {
    request.text(topic).i32(numPartitions)
    for (let partition = 0; partition < numPartitions; partition++) request.i32(partition)
  }
  using wire = await connect(node.address, usesSasl)
  // The node may reach its crash point before it responds.
  await wire.request(ALTER_REPLICA_LOG_DIRS, 1, false, request.done()).catch(() => {})
}

export class Scenario {
  readonly #options: ClusterOptions
  readonly #nodes: readonly ClusterNode[]
  readonly #workload: Workload
  readonly #outages: Outages
  #healingMs = 0

  constructor(options: ClusterOptions, nodes: readonly ClusterNode[], seed: number) {
    this.#options = options
    this.#nodes = nodes
    const brokers = nodes.filter(({ isBroker }) => isBroker)
    this.#workload = new Workload(new Map(brokers.map(({ id, address }) => [id, address])), options.plan.usesSasl, seed)
    this.#outages = new Outages(options.build, nodes, this.#workload, (probe, timeoutMs) =>
      this.#awaitHealth(probe, timeoutMs),
    )
  }

  async start(): Promise<void> {
    for (const node of this.#nodes) node.start()
    await this.#awaitHealth(() => this.#workload.createTopics(this.#options.plan))
  }

  /** For situations in which nothing was damaged. */
  async #awaitHealth(probe: () => Promise<unknown>, timeoutMs: number = PROGRESS_TIMEOUT_MS): Promise<void> {
    const operator = new Operator(this.#options.build, this.#nodes, null)
    await operator.restore(probe, timeoutMs)
    if (operator.reports.length > 0) {
      throw new Violation('false alarm', `data loss was reported for ${operator.reports[0]!.partition}`)
    }
    operator.requireNoHangingTransaction()
    await this.#proveWritable(operator, timeoutMs)
  }

  async #proveWritable({ deadline }: Operator, timeoutMs: number = PROGRESS_TIMEOUT_MS): Promise<void> {
    await this.#workload.proveWritable(deadline)
    this.#healingMs = Math.max(this.#healingMs, Date.now() - (deadline - timeoutMs))
  }

  async run(round: RoundPlan): Promise<RoundResult> {
    const result: RoundResult = {
      outcome: 'failed',
      details: '',
      acknowledgements: 0,
      hasFaultOccurred: true,
      damages: [],
      remedies: [],
      variant: null,
      healingMs: 0,
    }
    const victim = this.#nodes.find(({ id }) => id === round.victim)!
    const stopped = round.scope === 'all' ? this.#nodes : [victim]
    const random = new Seeded(round.detailSeed)
    const acknowledgedBefore = this.#workload.ledger.acknowledgements
    const uncleanBefore = new Set(this.#uncleanElections())
    this.#healingMs = 0
    try {
      this.#workload.start(round.batches)
      await sleep(round.loadMs)
      this.#requireRunning(this.#nodes)
      result.hasFaultOccurred = await this.#injectFault(round, victim, random)
      if (round.incident !== 'none') await this.#beginIncident(round, victim, random, result)
      this.#requireRunning(this.#nodes.filter((node) => node !== victim))
      const stoppedMs = await this.#stop(round, stopped, victim)
      const logDir = random.pick(victim.logDirs)
      if (round.fault === 'full disk') await Promise.all(victim.volumes.map((volume) => volume.freeSpace()))
      if (round.linksPartition) console.log(`linked ${linkPartition(logDir, new Seeded(round.detailSeed))}`)
      result.damages.push(...Array.from({ length: round.damages }, () => damageFiles(logDir, random, this.#options)))
      result.damages.push(...(await this.#completeIncident(round, victim, random)))
      if (round.linksPartition || round.damages > 0) await victim.sync()
      await Promise.all(stopped.map((node) => node.keepFiles()))
      const operator = new Operator(this.#options.build, this.#nodes, isDestructive(round) ? victim : null)
      if (round.incident === 'lost majority') await operator.recoverFrom(this.#nodes.find((node) => node !== victim)!)
      else await this.#restart(round, victim, random)
      await this.#audit(round, operator, stoppedMs, result)
      await this.#proveWritable(operator)
      const election = this.#uncleanElections().find((warning) => !uncleanBefore.has(warning))
      if (election !== undefined && !isDestructive(round)) throw new Violation('false alarm', election)
    } catch (error) {
      if (!(error instanceof Violation)) throw error
      result.outcome = 'failed'
      result.details = error.message
    }
    result.acknowledgements = this.#workload.ledger.acknowledgements - acknowledgedBefore
    result.healingMs = this.#healingMs
    return result
  }

  #uncleanElections(): string[] {
    return this.#nodes.flatMap((node) => node.uncleanElections)
  }

  #requireRunning(nodes: readonly ClusterNode[]): void {
    const exited = nodes.find((node) => !node.isRunning)
    if (exited !== undefined) throw new Violation('unexpected exit', `node ${exited.id}: ${exited.output.slice(-300)}`)
  }

  /** Resolves to whether the fault occurred. */
  async #injectFault(round: RoundPlan, victim: ClusterNode, random: Seeded): Promise<boolean> {
    switch (round.fault) {
      case 'none':
        return true
      case 'crash point':
        return await trap(victim, {
          calls: ALL_CALLS,
          nth: random.between(1, victim.isBroker ? 60 : 8),
          action: 'crash',
        })
      case 'torn flush': {
        const hasOccurred = await trap(victim, {
          calls: ['flush'],
          nth: random.between(1, 6),
          action: 'tear',
          glob: '*[!/]',
        })
        for (const volume of victim.volumes) volume.commitJournal()
        return hasOccurred
      }
      case 'failed call': {
        const calls = random.pick([['flush'], ['write'], ALL_CALLS])
        const hasOccurred = await trap(victim, {
          calls,
          nth: random.between(1, 10),
          action: random.pick(['EIO', 'ENOSPC']),
        })
        await sleep(1000)
        return hasOccurred
      }
      case 'failed device':
        return await this.#failDevice(round, victim, random)
      case 'slow flushes':
        victim.interposer.delayFlushes(random.pick([50, 400, 3000]))
        await sleep(random.between(1000, FAULT_WINDOW_MS))
        return true
      case 'full disk':
        await Promise.all(victim.volumes.map((volume) => volume.fill()))
        await sleep(random.between(1000, FAULT_WINDOW_MS))
        return true
      case 'move': {
        // Only the names of partition directories end with a digit or with "future".
        const crash = trap(victim, { calls: ['rename'], nth: random.between(1, 4), action: 'crash', glob: '*[0-9e]' })
        const partitionsIn = (dir: string): number =>
          readdirSync(dir).filter((name) => /^[a-z]+-\d+$/.test(name)).length
        await moveTopics(
          victim,
          victim.logDirs.toSorted((a, b) => partitionsIn(a) - partitionsIn(b))[0]!,
          this.#options.plan.usesSasl,
        )
        return await crash
      }
    }
  }

  /** The part of an incident that happens under load. */
  async #beginIncident(round: RoundPlan, victim: ClusterNode, random: Seeded, result: RoundResult): Promise<void> {
    if (round.incident === 'hot snapshot') {
      await victim.takeSnapshot()
    } else if (round.incident === 'cold snapshot') {
      await victim.stop()
      await victim.sync()
      await victim.takeSnapshot()
      await this.#rejoin(round, victim)
    } else if (round.incident === 'live deletion') {
      const damage = deleteInUse(victim.logDirs, random)
      result.hasFaultOccurred = damage !== null
      if (damage !== null) result.damages.push(damage)
      // Otherwise a power cut could undo the deletion.
      for (const volume of victim.volumes) volume.commitJournal()
    } else if (round.incident === 'two-pass copy') {
      await victim.copyLogDirs()
    } else if (round.incident === 'all disks full') {
      const remedy = random.pick(SPACE_REMEDIES)
      result.variant = remedy
      await this.#outages.fillAllDisks(remedy, random)
    } else if (round.incident === 'slow voter') {
      await this.#outages.killControllerBesideSlowVoter(round, random)
    } else if (round.incident === 'pipelined restart') {
      await this.#outages.restartUnderPipelinedLoad(round, random)
    }
    await sleep(random.between(500, FAULT_WINDOW_MS))
  }

  /** The part of an incident that happens after the stop. */
  async #completeIncident({ incident }: RoundPlan, victim: ClusterNode, random: Seeded): Promise<Damage[]> {
    if (incident.endsWith('snapshot')) {
      await Promise.all(victim.volumes.map((volume) => volume.restoreSnapshot()))
      await victim.sync()
    }
    if (incident === 'two-pass copy') {
      await victim.copyLogDirs()
      await victim.switchToCopies()
    }
    if (incident !== 'two damaged replicas') return []
    const nodes = [victim, random.pick(this.#nodes.filter((node) => node.isBroker && node !== victim))]
    const partition = `${random.pick(TOPICS).topic}-0`
    const damages = nodes.map(({ logDirs }) => damagePartition(logDirs, partition, random))
    await Promise.all(nodes.map((node) => node.sync()))
    return damages
  }

  /** Starts an undamaged node, and resumes the load once the cluster is healthy. */
  async #rejoin(round: RoundPlan, node: ClusterNode): Promise<void> {
    node.start()
    await this.#workload.stop()
    await this.#awaitHealth(() => this.#workload.readContents())
    this.#workload.start(round.batches)
  }

  /** Fails a flush in the kernel, and restarts the node without a reboot, as a service manager would. */
  async #failDevice(round: RoundPlan, victim: ClusterNode, random: Seeded): Promise<boolean> {
    const volume = random.pick(victim.volumes)
    await this.#workload.stop()
    await volume.failDevice()
    this.#workload.start(round.batches)
    const hasOccurred = await occurs(() => /EIO|ENOSPC|EROFS/.test(victim.output))
    await sleep(300)
    await victim.kill()
    await volume.repairDevice()
    if (!volume.commitJournal()) {
      console.log('the file system has shut down, so the node reboots')
      await victim.cutPower(false)
    }
    await this.#rejoin(round, victim)
    await sleep(500)
    return hasOccurred
  }

  /** Resolves to the time of the stop. */
  async #stop(round: RoundPlan, nodes: readonly ClusterNode[], victim: ClusterNode): Promise<number> {
    if (round.idleMs > 0) {
      await this.#workload.stop()
      await sleep(round.idleMs)
    }
    const stoppedMs = Date.now()
    console.log(`${round.stop} at ${new Date(stoppedMs).toISOString()}`)
    if (round.stop === 'clean stop') await stopCleanly(nodes, round.incident === 'live deletion' ? victim : null)
    await Promise.all(nodes.map((node) => node.kill()))
    if (round.stop.endsWith('power cut')) {
      const removed = await Promise.all(nodes.map((node) => node.cutPower(round.stop === 'strict power cut')))
      for (const path of removed.flat()) console.log(`removed ${path}, whose directory was not flushed`)
    }
    if (round.scope === 'victim') await sleep(1500)
    await this.#workload.stop()
    return stoppedMs
  }

  async #restart(round: RoundPlan, victim: ClusterNode, random: Seeded): Promise<void> {
    const others = this.#nodes.filter((node) => node !== victim && !node.isRunning)
    others.find((node) => !node.isBroker)?.start()
    if (round.crashesInRecovery) {
      victim.start()
      await trap(victim, { calls: ALL_CALLS, nth: random.between(1, 60), action: 'crash' })
      await (round.stop === 'kill' ? victim.kill() : victim.cutPower(false))
    }
    const brokers = others.filter((node) => node.isBroker)
    if (random.chance(0.5)) brokers.reverse()
    const order = round.restart === 'victim last' ? [...brokers, victim] : [victim, ...brokers]
    const isStaggered = round.restart !== 'together' && order.length > 1
    // Writes to a partly restarted cluster make the logs diverge if the wrong replica leads.
    if (isStaggered && victim.isBroker) this.#workload.start('small')
    // Combined nodes can elect nobody until a second one completes the quorum.
    const lastBeforeWait = order[this.#options.plan.topology === 'combined' ? 1 : 0]
    for (const node of order) {
      node.start()
      if (!isStaggered || node === order.at(-1)) continue
      await sleep(
        round.restart === 'victim alone' && node === lastBeforeWait ? random.pick(ALONE_MS) : random.between(500, 3000),
      )
    }
    await this.#workload.stop()
  }

  async #audit(round: RoundPlan, operator: Operator, stoppedMs: number, result: RoundResult): Promise<void> {
    const { ledger } = this.#workload
    const { plan: cluster } = this.#options
    const { reports, remedies } = operator
    result.remedies = remedies
    const contents = await operator.restore(async (): Promise<Contents> => {
      // A topic that has vanished is created again, so that its records count as lost.
      await this.#workload.createTopics(cluster)
      return await this.#workload.readContents()
    })
    const losses = ledger.losses(contents)
    result.outcome = judge({ cluster, round, damages: result.damages, stoppedMs, losses, reports, remedies, contents })
    operator.requireNoHangingTransaction()
    if (losses.length > 0) result.details = describeLosses(losses, stoppedMs)
    const reported = new Set(reports.map(({ partition }) => partition))
    // A lost marker can change any earlier outcome. Lost coordinator state affects only the last transactions.
    if (reported.has(TRANSACTIONAL)) ledger.forgetOutcomesSince(0)
    if (reported.has(TRANSACTION_STATE) || result.outcome.startsWith('blind spot')) {
      ledger.forgetOutcomesSince(stoppedMs - BLIND_SPOT_MS)
    }
    const [anomaly] = ledger.anomalies(contents, await this.#workload.readCommitted())
    if (anomaly !== undefined) throw new Violation('wrong data', anomaly)
    ledger.adopt(contents)
    if (result.outcome !== 'intact' || operator.hasRecoveredQuorum) this.#workload.replaceWriters()
  }
}
