/** Controllers with real logs, real connections and `KRaftQuorum`, on simulated machines. */
import { assert, BufferPool, type Disk, MetricRegistry, silentLogger } from '@ottla/base'
import { ProcessClock, SimClock, SimDisk, SimNetwork, SimRandom } from '@ottla/io-sim'
import { DEFAULT_CONNECTION_LIMITS, ReadBuffer, ServerListener } from '@ottla/net'
import { METADATA_LOG_DIR } from '../metadata-dir.ts'
import type { MetadataLogConfig } from '../options.ts'
import { SnapshotStore } from '../snapshot-store.ts'
import { StoredLog } from '../stored-log.ts'
import { directoryOf, voterAt } from './cluster.test-support.ts'
import { KRaftQuorum } from './kraft-quorum.ts'
import { RaftHandler } from './raft-handler.test-support.ts'
import { votersRecordOf } from './voter-set.ts'

const DIR = '/kafka'
const LISTENER = 'CONTROLLER'

interface Running {
  readonly clock: ProcessClock
  readonly log: StoredLog
  readonly quorum: KRaftQuorum
}

export class KRaftNodes {
  readonly clock: SimClock
  readonly network: SimNetwork
  readonly #random: SimRandom
  readonly #disks: Map<number, SimDisk> = new Map()
  readonly #running: Map<number, Running> = new Map()
  readonly #voterIds: readonly number[]
  readonly #config: Partial<MetadataLogConfig>

  constructor(seed: number, voterIds: readonly number[], config: Partial<MetadataLogConfig> = {}) {
    this.#config = config
    this.clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
    this.network = new SimNetwork({ clock: this.clock, latency: () => 1 })
    this.#random = new SimRandom(seed)
    this.#voterIds = voterIds
  }

  /** Formats the disk of a node with all voters, as `kafka-storage format --initial-controllers`. */
  async format(id: number): Promise<void> {
    const { clock } = this
    const disk = new SimDisk({ clock, random: this.#random.fork(`disk ${id}`), latency: () => 1 })
    this.#disks.set(id, disk)
    const dir = `${DIR}/${METADATA_LOG_DIR}`
    const voters = votersRecordOf(this.#voterIds.map((voter) => voterAt(voter, 'dynamic')))
    const quorum = { kraftVersion: 1, voters }
    await clock.drive(disk.makeDir(dir))
    const store = await clock.drive(SnapshotStore.open(disk, clock, dir))
    const content = { epoch: 0, lastContainedLogTimeMs: 0, quorum, records: [] }
    await clock.drive(store.write({ offset: 0, epoch: 0 }, content))
    for (const path of ['/', DIR]) await clock.drive(disk.syncDir(path))
  }

  disk(id: number): SimDisk {
    return this.#disks.get(id)!
  }

  /** Starts a node. If it is not a voter, it is a broker. */
  async start(id: number): Promise<KRaftQuorum> {
    const [endpoint] = voterAt(id, 'dynamic').endpoints
    assert(endpoint !== undefined, 'a node listens')
    const clock = new ProcessClock(this.clock)
    const network = this.network.host(endpoint.host)
    const disk: Disk = this.#disks.get(id)!.mount()
    const random = this.#random.fork(`node ${id}`)
    const world = { clock, random, disk, network, logger: silentLogger, metrics: new MetricRegistry() }
    const log = await this.clock.drive(StoredLog.open({ world, metadataLogDir: DIR, config: this.#config }))
    const quorum = new KRaftQuorum({
      log,
      world,
      nodeId: id,
      directoryId: directoryOf(id),
      clusterId: 'cluster',
      isController: this.#voterIds.includes(id),
      autoJoin: false,
      endpoints: [endpoint],
      listenerName: LISTENER,
      staticVoters: [],
      bootstrapServers: this.#voterIds.flatMap((voter) => voterAt(voter, 'dynamic').endpoints),
    })
    await this.clock.drive(
      ServerListener.listen({
        name: LISTENER,
        network,
        address: endpoint,
        clock,
        logger: silentLogger,
        metrics: world.metrics,
        handler: new RaftHandler(quorum),
        limits: DEFAULT_CONNECTION_LIMITS,
        pool: new BufferPool(),
        readBuffer: new ReadBuffer(),
        maxConnections: 100,
        maxConnectionsPerIp: 100,
      }),
    )
    this.#running.set(id, { clock, log, quorum })
    await this.clock.drive(quorum.start())
    return quorum
  }

  /** Stops the node cleanly. */
  async stop(id: number): Promise<void> {
    const running = this.#running.get(id)
    assert(running !== undefined, `node ${id} runs`)
    await this.clock.drive(running.quorum.close())
    await this.clock.drive(running.log.close())
    this.#running.delete(id)
    running.clock.kill()
    this.network.host(`node${id}`).kill()
    this.#disks.get(id)!.kill()
  }

  /** The machine loses its power. */
  powerCut(id: number): void {
    const running = this.#running.get(id)
    assert(running !== undefined, `node ${id} runs`)
    this.#running.delete(id)
    running.clock.kill()
    this.network.host(`node${id}`).kill()
    this.#disks.get(id)!.powerCut()
  }

  /** The leader and its id. */
  get leader(): { readonly id: number; readonly quorum: KRaftQuorum } | null {
    for (const [id, { quorum }] of this.#running) {
      if (quorum.term !== null) return { id, quorum }
    }
    return null
  }

  get running(): readonly number[] {
    return [...this.#running.keys()]
  }

  log(id: number): StoredLog {
    return this.#running.get(id)!.log
  }

  /** Lets time pass until there is a leader. Resolves to the time that this took, in ms. */
  async elect(): Promise<number> {
    const begin = this.clock.monotonic()
    while (this.leader === null) {
      assert(this.clock.monotonic() - begin < 30_000, 'somebody is elected in 30 s')
      await this.clock.runFor(10)
    }
    return this.clock.monotonic() - begin
  }
}
