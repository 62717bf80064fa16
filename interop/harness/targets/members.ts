// The nodes of a cluster as processes, and questions about its quorum. Each node runs Ottla or Apache Kafka.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PeerConnection } from '@ottla/net'
import {
  createDescribeQuorumRequest,
  createDescribeQuorumRequestPartitionData,
  createDescribeQuorumRequestTopicData,
  DescribeQuorumRequestType,
  type DescribeQuorumResponsePartitionData,
  DescribeQuorumResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { NodeClock, NodeNetwork } from '@ottla/server'
import { freePort } from '../../../tools/free-port.mjs'
import { type Child, killChild, runCommand, sleep, startChild, stopChild, until } from '../process.ts'
import { isServing } from '../wire.ts'
import { OTTLA, type Program } from './local-nodes.ts'

export const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
/** A limit for a program that hangs, many times longer than the work takes. */
export const LIMIT_MS = 60_000

interface MemberOptions {
  /** The directory for the files of all nodes. */
  readonly dir: string
  readonly id: number
  readonly port: number
  readonly role: 'controller' | 'broker'
  readonly program?: Program
  /** The name of its files. The default is the node id. */
  readonly name?: string
  /** More lines for its properties. */
  readonly settings?: readonly string[]
}

/** One node with its directory and its process. */
export class Member {
  readonly id: number
  readonly port: number
  readonly logDir: string
  readonly directoryId: string
  readonly properties: string
  child: Child | null = null
  readonly #role: MemberOptions['role']
  readonly #program: Program
  readonly #settings: readonly string[]
  #peer: PeerConnection | null = null

  constructor({ dir, id, port, role, program = OTTLA, name = String(id), settings = [] }: MemberOptions) {
    this.id = id
    this.port = port
    this.logDir = join(dir, name)
    this.directoryId = Buffer.from([...Buffer.alloc(15, 1), id]).toString('base64url')
    this.properties = join(dir, `${name}.properties`)
    this.#role = role
    this.#program = program
    this.#settings = settings
  }

  get address(): string {
    return `127.0.0.1:${this.port}`
  }

  /** `more` are arguments of the command. */
  async format(...more: readonly string[]): Promise<void> {
    const lines = [
      `process.roles=${this.#role}`,
      `node.id=${this.id}`,
      `listeners=${this.#role === 'broker' ? 'PLAINTEXT' : 'CONTROLLER'}://${this.address}`,
      'controller.listener.names=CONTROLLER',
      `log.dirs=${this.logDir}`,
      'offsets.topic.replication.factor=1',
      ...this.#settings,
    ]
    writeFileSync(this.properties, `${lines.join('\n')}\n`)
    const { command, format } = this.#program
    const done = await runCommand(command, [...format, '-t', CLUSTER_ID, '-c', this.properties, ...more])
    if (done.code !== 0) throw new Error(`format: ${done.stdout}${done.stderr}`)
  }

  start(): void {
    const { command, start } = this.#program
    this.child = startChild(command, [...start, this.properties])
  }

  /** Resolves when the node answers clients. */
  async serves(): Promise<void> {
    const serves = async (): Promise<true | undefined> => {
      if (this.child!.ended()) throw new Error(`node ${this.id} ended: ${this.child!.output()}`)
      return (await isServing(this.address)) ? true : undefined
    }
    await until(`node ${this.id} serves`, LIMIT_MS, serves, () => this.child!.output())
  }

  /** SIGTERM, and SIGKILL if that is not enough. */
  async stop(): Promise<void> {
    this.#peer = null
    if (this.child !== null) await stopChild(this.child)
    this.child = null
  }

  /** kill -9. */
  async kill(): Promise<void> {
    this.#peer = null
    if (this.child !== null) await killChild(this.child)
    this.child = null
  }

  /** One connection that stays open. Rejects if the node does not respond. */
  async peer(): Promise<PeerConnection> {
    if (this.#peer === null || this.#peer.closed) {
      const address = { host: '127.0.0.1', port: this.port }
      const world = { network: new NodeNetwork(), clock: new NodeClock() }
      this.#peer = await PeerConnection.connect({ ...world, address, clientId: 'interop' })
    }
    return this.#peer
  }

  /** What the node says about the quorum if it is the leader. null if it is not, or does not respond. */
  async asLeader(): Promise<DescribeQuorumResponsePartitionData | null> {
    const partition = createDescribeQuorumRequestPartitionData({ partitionIndex: 0 })
    const topic = createDescribeQuorumRequestTopicData({ topicName: '__cluster_metadata', partitions: [partition] })
    const request = createDescribeQuorumRequest({ topics: [topic] })
    try {
      const peer = await this.peer()
      const { topics } = await peer.request(DescribeQuorumRequestType, DescribeQuorumResponseType, 2, request)
      const described = topics[0]?.partitions[0]
      return described?.errorCode === ErrorCode.NONE ? described : null
    } catch {
      this.#peer = null
      return null
    }
  }
}

export interface Leader {
  readonly member: Member
  readonly described: DescribeQuorumResponsePartitionData
}

interface ControllersOptions {
  /** The programs of the controllers 1, 2 and 3. The default is Ottla. */
  readonly programs?: readonly Program[]
  /** More lines for their properties. */
  readonly settings?: readonly string[]
  /** True if the voters are in `controller.quorum.voters`. Otherwise they are in the log. */
  readonly isStatic?: boolean
  /** More arguments of `storage format`. */
  readonly format?: readonly string[]
}

/** The controllers of one cluster. */
export class Controllers {
  readonly members: readonly Member[]
  /** The lines that name the controllers in the properties of all nodes. */
  readonly settings: readonly string[]

  private constructor(members: readonly Member[], settings: readonly string[]) {
    this.members = members
    this.settings = settings
  }

  /** Formats three controllers that know each other. They do not run yet. */
  static async format(dir: string, options: ControllersOptions = {}): Promise<Controllers> {
    const { programs = [], settings = [], isStatic = false, format = [] } = options
    const ports = [await freePort(), await freePort(), await freePort()]
    const servers = ports.map((port) => `127.0.0.1:${port}`)
    const quorum = isStatic
      ? `controller.quorum.voters=${servers.map((server, at) => `${at + 1}@${server}`).join(',')}`
      : `controller.quorum.bootstrap.servers=${servers.join(',')}`
    const members = ports.map((port, at) => {
      const program = programs[at] ?? OTTLA
      return new Member({ dir, id: at + 1, port, role: 'controller', program, settings: [quorum, ...settings] })
    })
    const controllers = new Controllers(members, [quorum])
    const voters = isStatic ? [] : ['--initial-controllers', controllers.voters]
    await Promise.all(members.map((member) => member.format(...voters, ...format)))
    return controllers
  }

  /** The value of `--initial-controllers`. */
  get voters(): string {
    return this.members.map(({ id, address, directoryId }) => `${id}@${address}:${directoryId}`).join(',')
  }

  /** Asks all controllers again and again, until one leads an epoch after `epoch`. */
  async leaderAfter(epoch: number): Promise<Leader> {
    const end = performance.now() + LIMIT_MS
    while (performance.now() < end) {
      for (const member of this.members) {
        const described = member.child === null ? null : await member.asLeader()
        if (described !== null && described.leaderEpoch > epoch) return { member, described }
      }
      await sleep(5)
    }
    throw new Error(`nobody leads: ${this.members.map(({ child }) => child?.output().slice(-500)).join('\n')}`)
  }

  leader(): Promise<Leader> {
    return this.leaderAfter(0)
  }

  /**
   * Resolves when all controllers have copied the log that the leader had at the call. Otherwise the next kill could
   * leave too few controllers with the newest records.
   */
  async allFollow(): Promise<void> {
    const { leaderId, currentVoters } = (await this.leader()).described
    const end = currentVoters.find(({ replicaId }) => replicaId === leaderId)!.logEndOffset
    await until('all controllers follow', LIMIT_MS, async () => {
      const { described } = await this.leader()
      return described.currentVoters.every(({ logEndOffset }) => logEndOffset >= end) ? true : undefined
    })
  }

  /**
   * The metadata logs of stopped controllers must be equal byte for byte. The last records may be missing in some of
   * them.
   */
  haveEqualLogs(): boolean {
    const logs = this.members.map(({ logDir }) =>
      readFileSync(join(logDir, '__cluster_metadata-0', '00000000000000000000.log')),
    )
    const length = Math.min(...logs.map((bytes) => bytes.length))
    return logs.every((bytes) => bytes.subarray(0, length).equals(logs[0]!.subarray(0, length)))
  }
}
