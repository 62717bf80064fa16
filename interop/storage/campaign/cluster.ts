// The nodes of one seed, each a process with volumes of its own.
import { appendFileSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { type Child, commandOutput, killChild, runCommand, stopChild } from '../../harness/process.ts'
import { propertiesText } from '../../harness/targets/properties.ts'
import type { Build } from './build.ts'
import { Interposer } from './interposer.ts'
import { type ClusterPlan, CONTROLLER_ID, type HarmlessIncident } from './plan.ts'
import { ADD_SCRAM_ARGS, JAAS_CONFIG, SASL_MECHANISM } from './sasl.ts'
import { PROGRESS_TIMEOUT_MS, Violation } from './verdict.ts'
import { Volume } from './volume.ts'

export const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
const RSYNC_FILES_VANISHED = 24

/** Bugs that are planted from outside, to show that the campaign catches them. */
export const PLANTED_BUGS = ['no-wal-flush', 'no-segment-flush', 'no-directory-flush', 'no-replay'] as const
export type PlantedBug = (typeof PLANTED_BUGS)[number]

const SKIPPED_FLUSHES = new Map<PlantedBug | undefined, string>([
  ['no-wal-flush', '*.wal'],
  ['no-segment-flush', '*/data/[!_]*.log'],
  ['no-directory-flush', '*/'],
])

/** Deviations from what a seed does by itself. */
export interface Overrides {
  readonly plant?: PlantedBug | undefined
  /** A regular expression for the kinds of files to damage. */
  readonly files?: string | undefined
  /** True to delete the chosen file. Otherwise the kind of damage depends on whether it is empty, and so on timing. */
  readonly deletes?: boolean | undefined
  readonly incident?: HarmlessIncident | undefined
}

export interface ClusterOptions extends Overrides {
  readonly plan: ClusterPlan
  readonly build: Build
  readonly dir: string
}

export class ClusterNode {
  readonly id: number
  readonly isBroker: boolean
  readonly isController: boolean
  readonly address: string
  readonly controllerAddress: string
  readonly properties: string
  /** The configuration file of the command line. */
  readonly clientProperties: string
  readonly volumes: readonly Volume[]
  readonly logDirs: readonly string[]
  readonly interposer: Interposer
  readonly #options: ClusterOptions
  readonly #pathPrefix: string
  #child: Child | null = null

  constructor(id: number, firstPort: number, options: ClusterOptions) {
    const { plan, build, dir, plant } = options
    this.id = id
    this.isBroker = id !== CONTROLLER_ID
    this.isController = plan.topology !== 'separate' || id === CONTROLLER_ID
    this.address = `127.0.0.1:${firstPort}`
    this.controllerAddress = `127.0.0.1:${firstPort + 1}`
    this.#options = options
    this.#pathPrefix = join(dir, `node-${id}`)
    this.properties = `${this.#pathPrefix}.properties`
    this.clientProperties = join(dir, 'client.properties')
    const names = ['a', 'b'].slice(0, this.isBroker ? plan.logDirs : 1)
    this.volumes = names.map((name) => new Volume(join(dir, 'volumes', `${id}${name}`), plan.fileSystem))
    this.logDirs = this.volumes.map(({ path }) => join(path, 'data'))
    this.interposer = new Interposer(build.interposerLibrary, this.#pathPrefix, SKIPPED_FLUSHES.get(plant) ?? '')
  }

  get isRunning(): boolean {
    return this.#child?.ended() === false
  }

  get isReady(): boolean {
    return this.isRunning && this.output.includes(' ready in ')
  }

  /** The end of the latest process's output. */
  get output(): string {
    return this.#child?.output() ?? ''
  }

  /** The warnings behind the alert `KafkaUncleanElection`, from all processes of this node so far. */
  get uncleanElections(): string[] {
    return readFileSync(`${this.#pathPrefix}.log`, 'utf8').match(/^.*in an unclean election.*$/gm) ?? []
  }

  start(): void {
    if (this.#options.plant === 'no-replay') {
      const patterns = this.logDirs.flatMap((dir) => [`${dir}/*.wal`, `${dir}/*/*.wal-*`])
      // The second pattern also matches files inside the directory that the first one removes.
      for (const path of globSync(patterns)) rmSync(path, { recursive: true, force: true })
    }
    const log = (text: string | Buffer): void => appendFileSync(`${this.#pathPrefix}.log`, text)
    log(`--- started at ${new Date().toISOString()}\n`)
    this.#child = this.#options.build.start(['start', '-c', this.properties], this.interposer.env)
    this.#child.process.stdout.on('data', log)
    this.#child.process.stderr.on('data', log)
  }

  async kill(): Promise<void> {
    if (this.#child !== null) await killChild(this.#child)
    this.interposer.reset()
  }

  async stop(mayFail = false): Promise<void> {
    const status = await stopChild(this.#child!, PROGRESS_TIMEOUT_MS)
    if (status !== 0 && !mayFail) {
      throw new Violation('unexpected exit', `node ${this.id} ended a clean stop with ${status}`)
    }
  }

  /** Resolves to the files that only a strict power cut removes. */
  async cutPower(isStrict: boolean): Promise<string[]> {
    await this.kill()
    await Promise.all(this.volumes.map((volume) => volume.cutPower()))
    const removed = isStrict ? this.interposer.unflushedFiles() : []
    for (const path of removed) rmSync(path, { force: true })
    await this.sync()
    return removed
  }

  pause(): void {
    this.#child?.process.kill('SIGSTOP')
  }

  resume(): void {
    this.#child?.process.kill('SIGCONT')
  }

  /** A running node is paused meanwhile, so that all its volumes show the same instant. */
  async takeSnapshot(): Promise<void> {
    this.pause()
    await Promise.all(this.volumes.map((volume) => volume.takeSnapshot()))
    this.resume()
  }

  /** One pass of a copy. Without `--delete`, it keeps the files that the node has removed since an earlier pass. */
  async copyLogDirs(): Promise<void> {
    for (const dir of this.logDirs) {
      const { code, stderr } = await runCommand('rsync', ['-a', `${dir}/`, `${dir}.copy`])
      if (code !== 0 && code !== RSYNC_FILES_VANISHED) throw new Error(`cannot copy ${dir}: ${stderr}`)
    }
  }

  /** Replaces the log directories of the stopped node with their copies. */
  async switchToCopies(): Promise<void> {
    for (const dir of this.logDirs) {
      rmSync(dir, { recursive: true })
      renameSync(`${dir}.copy`, dir)
    }
    await this.sync()
  }

  async sync(): Promise<void> {
    await Promise.all(this.volumes.map((volume) => volume.sync()))
    this.interposer.clearJournal()
  }

  /** Copies the stopped node's files out of its volumes, which vanish with the process. */
  async keepFiles(): Promise<void> {
    const target = `${this.#pathPrefix}.before-restart`
    rmSync(target, { recursive: true, force: true })
    mkdirSync(target)
    await commandOutput('cp', ['-a', '--sparse=always', ...this.volumes.map(({ path }) => path), target])
  }
}

/** Sends SIGTERM to all brokers at once. `mayFail` is the node whose stop need not succeed. */
export async function stopCleanly(nodes: readonly ClusterNode[], mayFail: ClusterNode | null = null): Promise<void> {
  // Brokers need the controller for a controlled shutdown.
  await Promise.all(nodes.filter((node) => node.isBroker).map((node) => node.stop(node === mayFail)))
  await nodes.find((node) => !node.isBroker)?.stop()
}

/** Creates and formats the nodes, without starting them. */
export async function createNodes(options: ClusterOptions): Promise<ClusterNode[]> {
  const ids = { single: [1], combined: [1, 2, 3], separate: [1, 2, 3, CONTROLLER_ID] }[options.plan.topology]
  const nodes = await Promise.all(ids.map(async (id) => new ClusterNode(id, await freePort(2), options)))
  const controllers = nodes.filter((node) => node.isController)
  const voters = controllers.map(({ id, controllerAddress }) => `${id}@${controllerAddress}:directory${id}AAAAAAAAAAAA`)
  const { usesSasl } = options.plan
  const users = usesSasl ? ADD_SCRAM_ARGS : []
  const sasl = {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': SASL_MECHANISM,
    'sasl.jaas.config': JAAS_CONFIG,
  }
  writeFileSync(nodes[0]!.clientProperties, propertiesText(usesSasl ? sasl : {}))
  for (const node of nodes) {
    await Promise.all(node.volumes.map((volume) => volume.create()))
    writeFileSync(node.properties, propertiesOf(node, controllers, options.plan))
    const quorum = node.isController ? ['--initial-controllers', voters.join(), ...users] : []
    const { code, stderr } = await options.build.run([
      'storage',
      'format',
      '-t',
      CLUSTER_ID,
      '-c',
      node.properties,
      ...quorum,
    ])
    if (code !== 0) throw new Error(`cannot format node ${node.id}: ${stderr}`)
  }
  return nodes
}

function propertiesOf(node: ClusterNode, controllers: readonly ClusterNode[], plan: ClusterPlan): string {
  const byRole = (broker: string, controller: string): string =>
    [...(node.isBroker ? [broker] : []), ...(node.isController ? [controller] : [])].join()
  const [replicas, minInSync] = plan.topology === 'single' ? [1, 1] : [3, 2]
  const housekeeping = { 'log.cleaner.backoff.ms': 500, 'metadata.log.max.record.bytes.between.snapshots': 4096 }
  const protocol = plan.usesSasl ? 'SASL_PLAINTEXT' : 'PLAINTEXT'
  const sasl = {
    'listener.security.protocol.map': `${protocol}:${protocol},CONTROLLER:PLAINTEXT`,
    'inter.broker.listener.name': protocol,
    'sasl.enabled.mechanisms': SASL_MECHANISM,
    'sasl.mechanism.inter.broker.protocol': SASL_MECHANISM,
    [`listener.name.${protocol}.${SASL_MECHANISM}.sasl.jaas.config`.toLowerCase()]: JAAS_CONFIG,
  }
  return propertiesText({
    'node.id': node.id,
    'process.roles': byRole('broker', 'controller'),
    listeners: byRole(`${protocol}://${node.address}`, `CONTROLLER://${node.controllerAddress}`),
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': controllers.map(({ controllerAddress }) => controllerAddress).join(),
    'log.dirs': node.logDirs.join(),
    'min.insync.replicas': minInSync,
    'offsets.topic.replication.factor': replicas,
    'transaction.state.log.replication.factor': replicas,
    'transaction.state.log.min.isr': minInSync,
    // With the default of 50, damage would almost always hit an empty partition.
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    ...(plan.hasFastHousekeeping ? housekeeping : {}),
    ...(plan.usesSasl && node.isBroker ? sasl : {}),
  })
}
