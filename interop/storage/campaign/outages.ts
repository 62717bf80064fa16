// Incidents that stop a cluster from serving, but destroy nothing. Each begins and ends under load, and requires that
// the cluster heals by itself in between.
import { sleep } from '../../harness/process.ts'
import type { Seeded } from '../faults/schedule.ts'
import type { Build } from './build.ts'
import { type ClusterNode, stopCleanly } from './cluster.ts'
import { Operator } from './operator.ts'
import type { RoundPlan } from './plan.ts'
import { PROGRESS_TIMEOUT_MS } from './verdict.ts'
import { insist, type Workload } from './workload.ts'
import { BULK_TOPIC, writeBulk } from './writers.ts'

/** The runbook's ways of freeing space. */
export const SPACE_REMEDIES = ['lower retention', 'delete records', 'delete topic', 'remove other files'] as const
type SpaceRemedy = (typeof SPACE_REMEDIES)[number]

/** What another program leaves of each disk. Once this is free again, the disk no longer counts as full. */
const SPARE_BYTES = 48 << 20
/** The disks count as full when no large batch has been accepted for this long. */
const FULL_AFTER_MS = 8000
/** Longer than the election timeout. */
const SLOW_FLUSH_MS = 1500
/** The runbook allows demoted replicas "a minute or two of fast flushes". */
const SLOW_DISK_PROBATION_MS = 120_000

/** Rejects unless `probe` succeeds and the cluster becomes healthy and writable, without a remedy or an alarm. */
type AwaitHealth = (probe: () => Promise<unknown>, timeoutMs?: number) => Promise<void>

export class Outages {
  readonly #nodes: readonly ClusterNode[]
  readonly #brokers: readonly ClusterNode[]
  readonly #workload: Workload
  readonly #operator: Operator
  readonly #awaitHealth: AwaitHealth

  constructor(build: Build, nodes: readonly ClusterNode[], workload: Workload, awaitHealth: AwaitHealth) {
    this.#nodes = nodes
    this.#brokers = nodes.filter(({ isBroker }) => isBroker)
    this.#workload = workload
    this.#operator = new Operator(build, nodes, null)
    this.#awaitHealth = awaitHealth
  }

  /** One topic fills the equal disks of all brokers, within a single active segment. */
  async fillAllDisks(remedy: SpaceRemedy, random: Seeded): Promise<void> {
    const volumes = this.#brokers.flatMap((node) => node.volumes)
    const client = this.#workload.createClient()
    const topics = [{ topic: BULK_TOPIC, numPartitions: 1, replicationFactor: this.#brokers.length }]
    await client.sendToAny('CreateTopics', { topics, timeout: 10_000 })
    await Promise.all(volumes.map((volume) => volume.shrinkTo(SPARE_BYTES)))
    const leader = await insist('find the leader of the new topic', () => client.leaderOf(`${BULK_TOPIC}-0`))
    const followers = this.#brokers.filter(({ id }) => id !== leader)
    let laggard = followers.length > 0 ? random.pick(followers) : undefined
    for (let acknowledgedMs = Date.now(); Date.now() - acknowledgedMs < FULL_AFTER_MS;) {
      // A follower that falls behind just before the end leaves uncommitted records on the full disks.
      if (laggard?.volumes.some(({ freeBytes }) => freeBytes < SPARE_BYTES / 6)) {
        laggard.pause()
        void sleep(random.between(0, 5000)).then(laggard.resume.bind(laggard))
        laggard = undefined
      }
      if ((await writeBulk(client).catch(() => 0)) > 0) acknowledgedMs = Date.now()
      else await sleep(400)
    }
    console.log(`full at ${new Date().toISOString()}, free bytes: ${volumes.map(({ freeBytes }) => freeBytes).join()}`)
    await this.#workload.stop()

    const removeOtherFiles = (): Promise<unknown> => Promise.all(volumes.map((volume) => volume.freeSpace()))
    const deleteTopic = (): Promise<string> => this.#command('topic', 'delete', BULK_TOPIC, '--yes')
    if (remedy === 'remove other files') await removeOtherFiles()
    if (remedy === 'delete topic') await deleteTopic()
    if (remedy === 'lower retention') await this.#command('topic', 'config', BULK_TOPIC, 'retention.ms=1000')
    await this.#awaitHealth(async () => {
      // The runbook says to repeat a deletion while a replica stays full, because it stops at the high watermark.
      if (remedy === 'delete records') await this.#operator.run(['topic', 'trim', BULK_TOPIC, '--before', 'end', '-y'])
      await this.#workload.readContents()
    })

    if (remedy !== 'delete topic') {
      await insist(`write to ${BULK_TOPIC}`, async () => {
        if ((await writeBulk(client)) === 0) throw new Error('no batch was acknowledged')
      })
      await deleteTopic()
    }
    if (remedy !== 'remove other files') await removeOtherFiles()
    client.disconnect()
    this.#workload.start('small')
  }

  /** The next election needs the vote of a node whose flushes outlast the election timeout. */
  async killControllerBesideSlowVoter({ batches }: RoundPlan, random: Seeded): Promise<void> {
    const voters = JSON.parse(await this.#command('cluster', 'quorum', '--output', 'json')) as {
      nodeId: number
      role: string
    }[]
    const active = this.#nodes.find(({ id }) => id === voters.find(({ role }) => role === 'leader')!.nodeId)!
    const slow = random.pick(this.#nodes.filter((node) => node !== active))
    slow.interposer.delayFlushes(SLOW_FLUSH_MS)
    await sleep(2000)
    await active.kill()
    const killedMs = Date.now()
    console.log(`killed node ${active.id} at ${new Date(killedMs).toISOString()}, while node ${slow.id} is slow`)
    await this.#workload.stop()
    await this.#workload.proveWritable(killedMs + PROGRESS_TIMEOUT_MS)
    console.log(`writable after ${Date.now() - killedMs} ms`)
    slow.interposer.reset()
    active.start()
    await this.#awaitHealth(() => this.#workload.readContents(), PROGRESS_TIMEOUT_MS + SLOW_DISK_PROBATION_MS)
    this.#workload.start(batches)
  }

  /** The shutdown fails batches that are already in the log, and their producers repeat them afterwards. */
  async restartUnderPipelinedLoad({ batches }: RoundPlan, random: Seeded): Promise<void> {
    await this.#workload.stop()
    this.#workload.addPipelinedWriters()
    this.#workload.start(batches)
    await sleep(1000)
    // While its followers are paused, a leader appends batches that it cannot acknowledge.
    const leader = random.pick(this.#brokers)
    const paused = random.chance(0.7) ? this.#brokers.filter((node) => node !== leader) : []
    for (const node of paused) node.pause()
    await sleep(500)
    await Promise.all([stopCleanly(this.#nodes), sleep(500).then(() => paused.forEach((node) => node.resume()))])
    await this.#workload.stop()
    for (const node of this.#nodes) node.start()
    await this.#awaitHealth(() => this.#workload.readContents())
    this.#workload.removePipelinedWriters()
    this.#workload.start(batches)
  }

  /** Resolves to the output of a command that must succeed. */
  #command(...args: string[]): Promise<string> {
    return insist(`run ottla ${args.join(' ')}`, async () => {
      const { code, stdout, stderr } = await this.#operator.run(args)
      if (code !== 0) throw new Error(stderr.trim())
      return stdout
    })
  }
}
