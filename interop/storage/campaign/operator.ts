// Restores a cluster as an operator would: with only the runbook, `ottla cluster health` and the nodes' messages.
import { globSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { sleep } from '../../harness/process.ts'
import type { Build } from './build.ts'
import { CLUSTER_ID, type ClusterNode } from './cluster.ts'
import { METADATA } from './ledger.ts'
import { ADD_SCRAM_ARGS } from './sasl.ts'
import { type LossReport, PROGRESS_TIMEOUT_MS, Violation } from './verdict.ts'
import { TOPICS } from './workload.ts'

const UNHEALTHY_EXIT_CODE = 10
/** Each health check starts a process, so the cluster first gets time to recover by itself. */
const HEALTH_INTERVAL_MS = 6000
const MAX_REPETITIONS = 6
const METADATA_LOSS: LossReport = { partition: METADATA, firstOffset: 0, lastOffset: Infinity }

interface Problem {
  readonly subject: string
  readonly problem: string
  readonly details: string
}

/** Handles one incident. */
export class Operator {
  readonly reports: LossReport[] = []
  /** The commands that were needed, such as `cluster accept-loss`. */
  readonly remedies: string[] = []
  #unexpectedHangingTransaction: string | null = null
  readonly #build: Build
  readonly #nodes: readonly ClusterNode[]
  readonly #damagedNode: ClusterNode | null
  #deadline = 0
  /** The commands that resume retention and compaction after a recovery of the metadata. */
  readonly #undoCommands: string[][] = []

  /** Only `damagedNode` may need manual repairs. */
  constructor(build: Build, nodes: readonly ClusterNode[], damagedNode: ClusterNode | null) {
    this.#build = build
    this.#nodes = nodes
    this.#damagedNode = damagedNode
  }

  get hasRecoveredQuorum(): boolean {
    return this.remedies.includes('storage recover-quorum')
  }

  /** When the cluster must be healthy and writable. Each remedy postpones it. */
  get deadline(): number {
    return this.#deadline
  }

  /** Applies remedies until `probe` succeeds and the cluster is healthy. Resolves to the result of `probe`. */
  async restore<T>(probe: () => Promise<T>, timeoutMs: number = PROGRESS_TIMEOUT_MS): Promise<T> {
    this.#deadline = Date.now() + timeoutMs
    let nextHealthCheck = Date.now() + HEALTH_INTERVAL_MS * Math.min(this.#nodes.length, 3)
    let problems: Problem[] = []
    for (;;) {
      const exited = this.#nodes.find((node) => !node.isRunning)
      // The pause also lets the last output of that node arrive.
      await sleep(400)
      if (exited !== undefined) await this.#followAdvice(exited)
      // Requests to a cluster that is still starting can hang, which would delay the next remedy.
      if (Date.now() < nextHealthCheck && !this.#nodes.every((node) => node.isReady)) continue
      const [attempt] = await Promise.allSettled([probe()])
      if (attempt.status === 'fulfilled' || Date.now() > nextHealthCheck) {
        problems = await this.#checkHealth()
        if (attempt.status === 'fulfilled' && problems.every(({ problem }) => problem === 'retention suspended')) {
          await this.#resumeRetention()
          if (problems.length === 0) return attempt.value
        }
        await this.#treat(problems)
        nextHealthCheck = Date.now() + HEALTH_INTERVAL_MS
        await sleep(1000)
      }
      if (Date.now() > this.#deadline) {
        const error: unknown = attempt.status === 'rejected' ? attempt.reason : 'all data is readable'
        const health = problems.map(({ subject, problem }) => `${subject}: ${problem}`).join(', ') || 'healthy'
        throw error instanceof Violation ? error : new Violation('no way forward', `${String(error)} (${health})`)
      }
    }
  }

  /**
   * Only damage to a sole replica excuses a hanging transaction. Call this after the losses have been judged, because
   * a lost write can be the cause, and the verdict should name the cause rather than its symptom.
   */
  requireNoHangingTransaction(): void {
    if (this.#unexpectedHangingTransaction === null) return
    throw new Violation('wrong data', `hanging transaction: ${this.#unexpectedHangingTransaction}`)
  }

  async #resumeRetention(): Promise<void> {
    for (const args of this.#undoCommands.splice(0)) {
      const { code, stderr } = await this.run(args)
      if (code !== 0) throw new Violation('no way forward', `an undo command failed: ${stderr.trim()}`)
    }
  }

  async #checkHealth(): Promise<Problem[]> {
    const { code, stdout, stderr } = await this.run(['cluster', 'health', '--output', 'json'])
    if (code !== 0 && code !== UNHEALTHY_EXIT_CODE) {
      return [{ subject: 'cluster', problem: 'unreachable', details: stderr }]
    }
    return code === 0 ? [] : (JSON.parse(stdout) as Problem[])
  }

  async #treat(problems: readonly Problem[]): Promise<void> {
    const losses = problems.filter(({ problem }) => problem === 'data loss')
    if (losses.length > 0) {
      // A quorum recovery makes every leader report a possible loss. That is no false alarm, but excuses nothing.
      if (!this.hasRecoveredQuorum) this.reports.push(...losses.flatMap(parseLoss))
      await this.#remedy(['cluster', 'accept-loss', '--yes'])
      return
    }
    for (const { problem, details } of problems) {
      if (problem !== 'hanging transaction') continue
      if (this.#damagedNode === null || this.#nodes.length > 1) this.#unexpectedHangingTransaction ??= details
      await this.#remedy([.../`ottla ([^`]+)`/.exec(details)![1]!.split(' '), '--yes'])
    }
    if (this.hasRecoveredQuorum) {
      if (!this.#nodes.every((node) => node.isReady)) return
      for (const node of this.#nodes) await this.#treatNode(node, problems)
      if (problems.some(({ problem }) => problem === 'no leader')) {
        await this.#remedy(['cluster', 'elect-unclean', '--yes'])
      }
    } else if (this.#damagedNode !== null) {
      await this.#treatNode(this.#damagedNode, problems)
    }
  }

  async #treatNode(node: ClusterNode, problems: readonly Problem[]): Promise<void> {
    for (const { subject, problem, details } of problems) {
      if (problem === 'not a voter' && subject === `controller ${node.id}`) {
        await this.#remedy([
          'cluster',
          'add-controller',
          String(node.id),
          '--endpoint',
          node.controllerAddress,
          '--yes',
        ])
      }
      const deadDir = node.logDirs.find((dir) => details.includes(dir))
      if (problem === 'directory offline' && deadDir !== undefined && this.#nodes.length > 1) {
        await this.#replaceDisk(node, deadDir)
      }
    }
  }

  /** The runbook's procedure for a lost majority, after replacing the metadata disks of all other nodes. */
  async recoverFrom(survivor: ClusterNode): Promise<void> {
    await this.#remedy(['storage', 'recover-quorum', '-c', survivor.properties, '--yes'])
    survivor.start()
    for (const node of this.#nodes) {
      if (node !== survivor) await this.#replaceDisk(node, node.logDirs[0]!)
    }
  }

  /** The runbook's procedure for a dead log directory. */
  async #replaceDisk(node: ClusterNode, logDir: string): Promise<void> {
    await node.kill()
    rmSync(logDir, { recursive: true })
    const quorum = node.isController ? ['--no-initial-controllers'] : []
    await this.#remedy(['storage', 'format', '-t', CLUSTER_ID, ...quorum, '--ignore-formatted', '-c', node.properties])
    await node.sync()
    node.start()
  }

  /** Runs the command that a node named when it exited, and starts the node again. */
  async #followAdvice(node: ClusterNode): Promise<void> {
    const lastLines = node.output.trim().split('\n').slice(-3)
    const message = `node ${node.id} exited: ${lastLines.at(-1)}`
    // If the only controller has lost metadata, the brokers are ahead of it.
    const hasLostMetadata = this.#damagedNode?.isBroker === false
    if (node !== this.#damagedNode && !hasLostMetadata) throw new Violation('unexpected exit', message)
    // Where a message offers alternatives, the last one applies if the other nodes are intact.
    const advice = [...lastLines.join('\n').matchAll(/`ottla (storage [^`]+)`/g)].at(-1)?.[1]
    if (advice === undefined) throw new Violation('no way forward', message)
    console.log(message)
    const args = advice
      .replace('$(ottla storage random-uuid)', CLUSTER_ID)
      .split(' ')
      .map((word) => (word.endsWith('.properties') ? node.properties : word))
    if (!args.includes('-c')) args.push('-c', node.properties)
    const help = await this.#build.run([...args.slice(0, 2), '--help'])
    try {
      await this.#remedyWithRequestedOptions(help.stdout.includes('--yes') ? [...args, '--yes'] : args)
    } catch (error) {
      if (String(error).includes('recover-quorum --from')) return await this.#recoverFromBroker(node)
      throw error
    }
    const isSoleController = this.#nodes.filter(({ isController }) => isController).length === 1
    if (isSoleController && (node.isController || hasLostMetadata) && /metadata/.test(message)) {
      this.reports.push(METADATA_LOSS)
    }
    await node.sync()
    node.start()
  }

  /** Repeats a command that refuses to guess, with the credentials or partition counts that it asks for. */
  async #remedyWithRequestedOptions(args: readonly string[]): Promise<void> {
    try {
      await this.#remedy(args)
    } catch (error) {
      const message = String(error)
      const options = TOPICS.filter(({ topic }) => message.includes(`--partitions ${topic}=`)).flatMap(
        ({ topic, numPartitions }) => ['--partitions', `${topic}=${numPartitions}`],
      )
      if (message.includes('--add-scram')) options.push(...ADD_SCRAM_ARGS)
      if (options.every((option) => args.includes(option))) throw error
      await this.#remedyWithRequestedOptions([...args, ...options])
    }
  }

  /** The runbook's procedure for a sole controller that has lost records which the brokers have replicated. */
  async #recoverFromBroker(controller: ClusterNode): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()))
    const copies = this.#nodes.filter((node) => node.isBroker).map((node) => node.logDirs[0]!)
    // Within a seed the metadata log never rolls, so its size stands for its end offset.
    const sizeOf = (dir: string): number =>
      globSync(join(dir, METADATA, '*.log')).reduce((sum, path) => sum + statSync(path).size, 0)
    const [longest] = copies.toSorted((a, b) => sizeOf(b) - sizeOf(a))
    await this.#remedy(['storage', 'recover-quorum', '--from', longest!, '-c', controller.properties, '--yes'])
    await controller.sync()
    this.reports.push(METADATA_LOSS)
    this.#deadline = Date.now() + PROGRESS_TIMEOUT_MS
    for (const node of this.#nodes) node.start()
  }

  async #remedy(args: readonly string[]): Promise<void> {
    const name = args.slice(0, 2).join(' ')
    const { code, stdout, stderr } = await this.run(args)
    // An online command can fail while the cluster is still starting, and is then tried again.
    if (code !== 0 && args[0] === 'storage') throw new Violation('no way forward', `${name} failed: ${stderr.trim()}`)
    this.remedies.push(name)
    for (const [, command] of stdout.matchAll(/undo: ottla (.+)/g)) this.#undoCommands.push(command!.split(' '))
    if (this.remedies.filter((remedy) => remedy === name).length > MAX_REPETITIONS) {
      throw new Violation('no way forward', `${name} does not help. ${stderr.trim()}`)
    }
    this.#deadline = Date.now() + PROGRESS_TIMEOUT_MS
  }

  /** Runs a command of `ottla`, and logs its output. */
  async run(args: readonly string[]): ReturnType<Build['run']> {
    const brokers = this.#nodes.filter(({ isBroker }) => isBroker).map(({ address }) => address)
    const connection = ['-b', brokers.join(), '--config', this.#nodes[0]!.clientProperties]
    const result = await this.#build.run(args[0] === 'storage' ? args : [...args, ...connection])
    console.log(
      `ottla ${args.join(' ')} exited with ${result.code}: ${result.stdout}${result.stderr}`.replaceAll(/\s+/g, ' '),
    )
    return result
  }
}

/** Reads texts such as `offsets 10-19, 25 and any records from offset 40 on`. */
function parseLoss({ subject: partition, details }: Problem): LossReport[] {
  const ranges = /offsets? (\d+(?:(?:-|, )\d+)*)/.exec(details)?.[1]?.split(', ') ?? []
  const reports = ranges.map((range) => {
    const [firstOffset = 0, lastOffset = firstOffset] = range.split('-').map(Number)
    return { partition, firstOffset, lastOffset }
  })
  const openEnd = /from offset (\d+) on/.exec(details)
  if (openEnd !== null) reports.push({ partition, firstOffset: Number(openEnd[1]), lastOffset: Infinity })
  // A report without offsets is still an alarm, but covers nothing.
  return reports.length > 0 ? reports : [{ partition, firstOffset: 0, lastOffset: -1 }]
}
