/** The life of a large cluster. The benchmark reports its measurements, and an interoperability test its problems. */
import type { Kafka, PartitionInfo } from '@ottla/client'
import { sleep } from '../../interop/harness/process.ts'
import type { LocalNode, Program } from '../../interop/harness/targets/local-nodes.ts'
import { memoryMegabytes } from '../usage.ts'
import { LARGE_GROUP, OFFSETS_PER_GROUP, Tenants } from './tenants.ts'
import { type Observed, QUIET_TOPIC, WatchedCluster } from './watched-cluster.ts'

/** Recovering thousands of logs can take minutes. */
const TIMEOUT_MS = 300_000
const EXPIRY_DELAY_MS = 5000
/** Some checks list every partition, which must not become a load of its own. */
const POLL_INTERVAL_MS = 500

export interface ScenarioOptions {
  readonly server: Program
  /** Provides the console. */
  readonly ottla: Program
  readonly partitions: number
  /** The length of the phases in which nothing changes. */
  readonly idleMs: number
  readonly profileDir?: string | undefined
  readonly onPhase?: (phase: Phase) => void
}

export interface Phase extends Observed {
  readonly name: string
  readonly seconds: number
  /** The mean of the two nodes that are never stopped, in percent of a core. */
  readonly cpuPercent: number
  /** The larger resident memory of those two at the end of the phase, in MiB. */
  readonly megabytes: number
}

export async function runScenario(options: ScenarioOptions): Promise<{ phases: Phase[]; problems: string[] }> {
  const tenants = new Tenants(options.partitions)
  await using watched = new WatchedCluster()
  await watched.start(options.server, options.profileDir)
  await using superUser = watched.cluster.client()
  const { leaderId } = await superUser.admin().cluster.quorum()
  const scenario = new Scenario(options, watched, tenants, superUser, watched.cluster.nodes[leaderId - 1]!)
  await scenario.run()
  return { phases: scenario.phases, problems: [...watched.problems] }
}

class Scenario {
  readonly phases: Phase[] = []
  readonly #options: ScenarioOptions
  readonly #watched: WatchedCluster
  readonly #tenants: Tenants
  readonly #superUser: Kafka
  readonly #app: Kafka
  readonly #victim: LocalNode
  readonly #survivors: readonly LocalNode[]

  constructor(
    options: ScenarioOptions,
    watched: WatchedCluster,
    tenants: Tenants,
    superUser: Kafka,
    victim: LocalNode,
  ) {
    this.#options = options
    this.#watched = watched
    this.#tenants = tenants
    this.#superUser = superUser
    this.#app = watched.connect()
    this.#victim = victim
    this.#survivors = watched.cluster.nodes.filter((node) => node !== victim)
  }

  async run(): Promise<void> {
    const { idleMs, ottla } = this.#options
    const watched = this.#watched
    await using _profile = watched.cluster.startProfile('large-cluster', this.#survivors)
    await this.#phase('Create everything', () => this.#populate())
    // Deferred writes and compilation would otherwise count as idle work.
    await this.#phase('Settle', () => sleep(idleMs))
    await this.#phase('Idle', () => sleep(idleMs))
    const stopQuietClient = watched.startQuietClient()
    await this.#phase('Open the console', () => Promise.all([watched.openConsole(ottla), sleep(idleMs / 2)]))
    await this.#phase('Form the large group', () => this.#formLargeGroup())
    await this.#phase('Expire offsets', () => this.#expireOffsets())
    await this.#phase('Delete a tenth of the topics', () => this.#deleteTopics())
    await this.#phase('Fail over after `kill -9`', () => this.#failOver())
    await this.#phase('Restart until in sync', () => this.#restart())
    await stopQuietClient()
      .then((acknowledged) => this.#verify(acknowledged))
      .catch((error: Error) => watched.problems.add(error.message))
  }

  /** A failed phase is recorded, and the scenario continues. */
  async #phase(name: string, work: () => Promise<unknown>): Promise<void> {
    const nodes = this.#survivors
    const cpuSeconds = (): number => nodes.reduce((sum, node) => sum + node.cpuSeconds(), 0) / nodes.length
    const [startMs, cpuBefore] = [performance.now(), cpuSeconds()]
    await work().catch((error: Error) => this.#watched.problems.add(`${name}: ${error.message}`))
    const seconds = (performance.now() - startMs) / 1000
    const cpuPercent = (100 * (cpuSeconds() - cpuBefore)) / seconds
    const megabytes = Math.max(...nodes.map(({ pid }) => memoryMegabytes(pid)))
    const phase = { name, seconds, cpuPercent, megabytes, ...this.#watched.take() }
    this.phases.push(phase)
    this.#options.onPhase?.(phase)
  }

  async #populate(): Promise<void> {
    await this.#tenants.createAcls(this.#superUser)
    this.#watched.startScraping()
    await this.#superUser.admin().topics.create({ name: QUIET_TOPIC, partitions: 3 })
    await this.#tenants.createTopics(this.#app)
    await this.#tenants.createGroups(this.#app)
  }

  async #formLargeGroup(): Promise<void> {
    const clients = Array.from({ length: this.#tenants.memberCount }, () => this.#watched.connect())
    for (const heartbeats of await this.#tenants.formLargeGroup(clients)) {
      this.#watched.inBackground('a member of the large group', heartbeats)
    }
  }

  async #expireOffsets(): Promise<void> {
    await this.#tenants.abandonGroup(this.#app, Date.now() + EXPIRY_DELAY_MS)
    await reach('abandoned groups', 0, async () => {
      const groups = await this.#app.admin().groups.list()
      return groups.filter(({ groupId }) => groupId === this.#tenants.abandonedGroup).length
    })
  }

  async #deleteTopics(): Promise<void> {
    const { topics } = this.#tenants
    const deleted = topics.slice(-topics.length / 10)
    await this.#app.admin().topics.delete(deleted)
    await reach('directories of deleted topics', 0, async () => await this.#watched.cluster.countPartitionDirs(deleted))
  }

  async #failOver(): Promise<void> {
    const { id } = this.#victim
    await this.#victim.kill()
    await reach('partitions that depend on the dead broker', 0, () => this.#count(({ isr }) => isr.includes(id)))
  }

  async #restart(): Promise<void> {
    await this.#watched.cluster.startNode(this.#victim, TIMEOUT_MS)
    await reach('under-replicated partitions', 0, () => this.#count(({ isr }) => isr.length < 3))
  }

  async #count(matches: (partition: PartitionInfo) => boolean): Promise<number> {
    const topics = await this.#superUser.admin().topics.list({ internal: true })
    return topics.flatMap(({ partitions }) => partitions.filter(matches)).length
  }

  async #verify(acknowledged: number): Promise<void> {
    const { partitions, topics, groups, memberCount } = this.#tenants
    const admin = this.#superUser.admin()
    const countRecords = async (names: readonly string[]): Promise<number> => {
      const ends = await Promise.all(names.map((name) => admin.offsets.list(name, 'end')))
      return ends.flat().reduce((sum, { offset }) => sum + offset, 0)
    }
    await reach('records of the quiet client', acknowledged, () => countRecords([QUIET_TOPIC]))
    await reach('other records', 0.9 * partitions, () => countRecords(topics.slice(0, 0.9 * topics.length)))
    await reach('ACLs', partitions + 3, async () => (await admin.acls.list()).length)
    await reach('members', memberCount, async () => (await admin.groups.describe(LARGE_GROUP))[0]!.members.length)
    // The groups of the deleted topics have lost their offsets, and expired.
    await reach('groups', 0.9 * groups.length + 1, async () => (await admin.groups.list()).length)
    const offsets = 0.9 * groups.length * OFFSETS_PER_GROUP + 1
    await reach(
      'lag series',
      offsets,
      async () => (await this.#watched.countSeries('kafka_consumergroup_lag')) ?? offsets,
    )
  }
}

async function reach(what: string, expected: number, count: () => Promise<number>): Promise<void> {
  const deadlineMs = performance.now() + TIMEOUT_MS
  for (let actual = await count(); actual !== expected; actual = await count()) {
    if (performance.now() > deadlineMs) throw new Error(`expected ${expected} ${what}, but found ${actual}`)
    await sleep(POLL_INTERVAL_MS)
  }
}
