/**
 * Several machines on a simulated network. Each has a driver that follows the rules in `README.md`. Messages pass
 * through the real codecs. A script or a random test decides which messages arrive, how time passes, and which node
 * crashes.
 */
import { assert, type Uuid, ZERO_UUID } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import {
  type AnyMessageType,
  createApiVersionsResponse,
  createApiVersionsResponseSupportedFeatureKey,
  decodeMessage,
  ErrorCode,
  encodeMessage,
  messageTypeByName,
  ProtocolError,
} from '@ottla/protocol'
import { describeRequest, describeResponse, describeWork } from './describe.test-support.ts'
import { controlOf, digestOf, NodeDisk, sized } from './disk.test-support.ts'
import type {
  ElectionState,
  QuorumInput,
  QuorumOptions,
  QuorumWork,
  RaftApi,
  RaftRequest,
  RaftResponse,
  ReplicaKey,
  Voter,
  VoterSet,
} from './interface.ts'
import { QuorumMachine } from './machine.ts'

const LISTENER = 'CONTROLLER'
const FIRST_PORT = 9000
/** Small, so that a snapshot takes several requests. */
const SNAPSHOT_PIECE = 100

/** A message or an event of a connection, on its way from one node to another. */
export type Packet = { readonly from: number; readonly to: number; readonly text: string } & (
  | { readonly type: 'request'; readonly call: Call }
  | { readonly type: 'respond'; readonly call: Call; readonly bytes: Buffer }
  /** The other side closed the connection. */
  | { readonly type: 'closed' }
  | { readonly type: 'probe' }
  | { readonly type: 'probed'; readonly accepted: boolean }
)

interface Call {
  readonly from: number
  readonly to: number
  readonly id: number
  readonly api: RaftApi
  readonly version: number
  readonly request: RaftRequest
  readonly bytes: Buffer
}

export class SimNode {
  disk: NodeDisk = new NodeDisk()
  options: QuorumOptions
  machine: QuorumMachine | null = null
  /** Each node has its own clock. */
  nowMs = 0
  /** The end of the records that its state machine contains, and the digest of these records. */
  applied = 0
  digest = 0
  /** The epoch in which this node is the leader and may append. Otherwise null. */
  term: number | null = null
  /** Increases with each start. */
  incarnation = 0
  /** True: the disk flushes only when the test calls `flush`. */
  isSlow = false
  /** True: each response to a Fetch has only one batch. */
  sendsLittle = false
  hasStopped = false
  unstoredElection: ElectionState | null = null
  /** The highest version that it supports of an API. Without an entry, this is the newest version. */
  readonly maxVersions: Partial<Record<RaftApi, number>> = {}
  /** The node is working on the first input. The others wait. */
  inputs: QuorumInput[] = []
  /** Requests that it has not answered yet, by the id that its machine uses. */
  readonly inbound: Map<number, Call> = new Map()

  constructor(options: QuorumOptions) {
    this.options = options
  }

  storeElection(): void {
    this.disk.election = this.unstoredElection ?? this.disk.election
    this.unstoredElection = null
  }

  get key(): ReplicaKey {
    return { id: this.options.nodeId, directoryId: this.options.directoryId }
  }
}

/** Called for the events of a cluster. */
export interface Watcher {
  /** Called after every step, when all its work is done. */
  stepped?(node: SimNode, work: readonly QuorumWork[]): void
  /** `request` is the message itself, or the request that it answers. */
  sent?(node: SimNode, message: RaftRequest | RaftResponse, request: RaftRequest): void
}

/** Bugs that a driver could have. Tests add them on purpose, to check that the invariants find them. */
export type DriverBug =
  /** The driver sends the response first, and writes `quorum-state` later. */
  | 'stores votes late'
  /** The driver reports records as flushed, although they are only written. */
  | 'reports flushes that did not happen'
  /**
   * `quorum-state` does not say that this node was the leader. After a restart, the node is a candidate in the same
   * epoch.
   */
  | 'forgets that it led'
  /** Snapshots contain records that are not committed. */
  | 'takes snapshots above the high watermark'

export interface ClusterOptions {
  readonly bug?: DriverBug | undefined
  readonly seed?: number
  readonly trace?: (line: string) => void
  readonly watcher?: Watcher
}

export class Cluster {
  readonly nodes: Map<number, SimNode> = new Map()
  packets: Packet[] = []
  /** Broken links, as `from to`. Messages in this direction do not arrive. */
  readonly cuts: Set<string> = new Set()
  readonly #calls = new Set<Call>()
  readonly #random: SimRandom
  readonly #trace: (line: string) => void
  readonly #watcher: Watcher
  readonly #bug: DriverBug | null
  #lastInboundId = 0

  constructor({ seed = 1, trace = () => {}, watcher = {}, bug }: ClusterOptions = {}) {
    this.#bug = bug ?? null
    this.#random = new SimRandom(seed)
    this.#trace = trace
    this.#watcher = watcher
  }

  add(id: number, staticVoters: VoterSet, bootstrap: readonly number[], options: Partial<QuorumOptions> = {}): SimNode {
    const node = new SimNode({
      nodeId: id,
      directoryId: directoryOf(id),
      clusterId: 'cluster',
      isController: true,
      autoJoin: false,
      endpoints: [endpointOf(id)],
      listenerName: LISTENER,
      staticVoters,
      bootstrapServers: bootstrap.map(endpointOf),
      timeouts: {
        electionTimeoutMs: 1000,
        fetchTimeoutMs: 2000,
        electionBackoffMaxMs: 1000,
        requestTimeoutMs: 2000,
        retryBackoffMs: 20,
      },
      random: this.#random.fork(`node ${id}`),
      ...options,
    })
    this.nodes.set(id, node)
    return node
  }

  node(id: number): SimNode {
    const node = this.nodes.get(id)
    assert(node !== undefined, `there is a node ${id}`)
    return node
  }

  start(node: SimNode): void {
    const newest = node.disk.snapshots.at(-1)
    node.applied = newest?.offset ?? 0
    node.digest = newest?.digest ?? 0
    node.incarnation++
    node.hasStopped = false
    const { disk, options } = node
    if (this.#bug === 'forgets that it led' && disk.election?.leaderId === options.nodeId) {
      disk.election = { epoch: disk.election.epoch, leaderId: -1, voted: node.key }
    }
    node.machine = new QuorumMachine(options, disk.stored(), node.nowMs)
    this.step(node, { type: 'tick' })
  }

  /**
   * The process dies. The first `kept` unflushed batches survive. The other nodes see that their connections are
   * closed.
   */
  crash(node: SimNode, kept = 0): void {
    node.machine = null
    node.term = null
    node.unstoredElection = null
    node.inbound.clear()
    node.disk.crash(kept)
    const id = node.options.nodeId
    this.packets = this.packets.filter(({ from, to }) => from !== id && to !== id)
    for (const call of this.#calls) {
      if (call.from === id) this.#calls.delete(call)
    }
    for (const other of this.nodes.values()) {
      if (other !== node) {
        this.#send({ type: 'closed', from: id, to: other.options.nodeId, text: 'closes the connection' })
      }
    }
  }

  /** Other inputs wait until all work of a step is done. */
  step(node: SimNode, input: QuorumInput): void {
    node.inputs.push(input)
    if (node.inputs.length > 1) return
    while (node.machine !== null && node.inputs.length > 0) this.#step(node, node.machine, node.inputs[0]!)
    node.inputs = []
  }

  #step(node: SimNode, machine: QuorumMachine, input: QuorumInput): void {
    const before = machine.describe()
    const work = machine.step(input, node.nowMs)
    const after = machine.describe()
    if (before.role !== after.role) this.#logOnce(node, `becomes ${after.role}`)
    for (const one of work) this.#perform(node, one)
    this.#watcher.stepped?.(node, work)
    node.inputs.shift()
    if (work.some(({ type }) => type === 'installSnapshot')) {
      const content = node.disk.snapshots[0]!
      node.inputs.unshift({ type: 'snapshotInstalled', snapshot: sized(content), control: controlOf(content) })
    }
    if (!node.isSlow) this.flush(node)
  }

  flush(node: SimNode): void {
    const { endOffset, flushedOffset } = node.disk
    node.storeElection()
    if (flushedOffset === endOffset) return
    if (this.#bug !== 'reports flushes that did not happen') node.disk.flushedOffset = endOffset
    const input = { type: 'flushed', offset: endOffset } as const
    if (node.inputs.length > 0) node.inputs.push(input)
    else this.step(node, input)
  }

  append(node: SimNode, values: readonly string[]): void {
    assert(node.term !== null, `node ${node.options.nodeId} leads`)
    node.disk.appendValues(node.term, values)
    const { endOffset } = node.disk
    this.step(node, { type: 'appended', endOffset })
  }

  /** A request from outside the quorum, for example from an administrator. */
  request(node: SimNode, request: RaftRequest): void {
    this.#lastInboundId++
    const id = this.#lastInboundId
    this.#logOnce(node, `is asked: ${describeRequest(request)}`)
    this.step(node, { type: 'request', id, version: 1, listenerName: LISTENER, request })
  }

  takeSnapshot(node: SimNode, clean: boolean): void {
    if (this.#bug === 'takes snapshots above the high watermark') apply(node, node.disk.endOffset)
    if (node.applied <= (node.disk.snapshots.at(-1)?.offset ?? 0)) return
    node.disk.takeSnapshot(node.applied, node.digest)
    if (clean) node.disk.clean()
    const { sizedSnapshots: snapshots, startOffset } = node.disk
    this.step(node, { type: 'snapshots', snapshots, startOffset })
  }

  deliver(packet: Packet): void {
    this.packets = this.packets.filter((other) => other !== packet)
    const node = this.node(packet.to)
    if (packet.type === 'probe') {
      const accepted = node.machine !== null
      const text = accepted ? 'accepts the connection' : 'refuses the connection'
      return this.#send({ type: 'probed', accepted, from: packet.to, to: packet.from, text })
    }
    if (packet.type === 'request' && node.machine === null) {
      return this.#send({ type: 'closed', from: packet.to, to: packet.from, text: 'refuses the connection' })
    }
    if (node.machine === null) return
    this.#trace(`${packet.from} -> ${packet.to}  ${packet.text}`)
    switch (packet.type) {
      case 'request':
        return this.#receive(node, packet.call)
      case 'respond': {
        const { api, version, id } = packet.call
        const response = { api, body: decodeMessage(typeOf(api, 'Response'), packet.bytes, version) } as RaftResponse
        return this.step(node, { type: 'response', id, response })
      }
      case 'probed':
        return this.step(node, { type: 'leaderProbed', leaderId: packet.from, accepted: packet.accepted })
      case 'closed':
        return this.#connectionClosed(node, packet.from)
    }
  }

  /** Moves the clock of one node to `untilMs`, and runs all timers on the way. */
  advance(node: SimNode, untilMs: number): void {
    while (node.machine !== null && node.machine.wakeAtMs <= untilMs) {
      node.nowMs = Math.max(node.nowMs, node.machine.wakeAtMs)
      this.step(node, { type: 'tick' })
    }
    node.nowMs = Math.max(node.nowMs, untilMs)
  }

  #receive(node: SimNode, call: Call): void {
    this.#lastInboundId++
    const id = this.#lastInboundId
    node.inbound.set(id, call)
    const { api, version } = call
    const request = { api, body: decodeMessage(typeOf(api, 'Request'), call.bytes, version) } as RaftRequest
    if (api === 'ApiVersions') {
      const feature = { name: 'kraft.version', minVersion: 0, maxVersion: 1 }
      const supportedFeatures = [createApiVersionsResponseSupportedFeatureKey(feature)]
      return this.#respond(node, id, { api, body: createApiVersionsResponse({ supportedFeatures }) })
    }
    this.step(node, { type: 'request', id, version, listenerName: LISTENER, request })
  }

  #connectionClosed(node: SimNode, from: number): void {
    for (const call of this.#calls) {
      if (call.from !== node.options.nodeId || call.to !== from) continue
      this.#calls.delete(call)
      this.step(node, { type: 'failed', id: call.id, errorCode: ErrorCode.BROKER_NOT_AVAILABLE })
    }
    this.step(node, { type: 'leaderDisconnected', leaderId: from })
  }

  #perform(node: SimNode, work: QuorumWork): void {
    const text = describeWork(work)
    if (text !== null) this.#logOnce(node, text)
    switch (work.type) {
      case 'storeElection':
        node.unstoredElection = work.election
        if (this.#bug !== 'stores votes late') node.storeElection()
        break
      case 'truncate':
        node.disk.truncate(work.offset)
        break
      case 'append':
        node.disk.appendBytes(work.records)
        break
      case 'appendControl':
        assert(work.baseOffset === node.disk.endOffset, 'the machine knows where the log ends')
        node.disk.appendControl(work.epoch, work.records)
        break
      case 'writeSnapshot':
        node.disk.writeSnapshot(work.position, work.bytes)
        break
      case 'installSnapshot': {
        const { offset, digest } = node.disk.installSnapshot()
        node.applied = offset
        node.digest = digest
        break
      }
      case 'respond':
        fill(work.response, work.records === null ? null : node.disk.read(work.records, node.sendsLittle))
        this.#respond(node, work.id, work.response)
        break
      case 'send':
        this.#call(node, work)
        break
      case 'probeLeader':
        this.#send({ type: 'probe', from: node.options.nodeId, to: work.leader.id, text: 'connects' })
        break
      case 'commit':
        apply(node, work.offset)
        break
      case 'beginTerm':
        node.term = work.epoch
        break
      case 'endTerm':
        node.term = null
        break
      case 'stopped':
        node.hasStopped = true
        break
      case 'diverged':
        throw new Error(`a node has diverged: ${work.reason}`)
      case 'kraftVersionResponse':
      case 'leader':
      case 'caughtUp':
      case 'log':
    }
  }

  #call(node: SimNode, { id, to, request }: Extract<QuorumWork, { type: 'send' }>): void {
    const target = this.node(to.port - FIRST_PORT)
    const { api, body } = request
    const type = typeOf(api, 'Request')
    const version = Math.min(type.maxVersion, target.maxVersions[api] ?? type.maxVersion)
    try {
      const bytes = encodeMessage(type, body, version)
      const from = node.options.nodeId
      const call = { from, to: target.options.nodeId, id, api, version, request, bytes }
      this.#calls.add(call)
      this.#watcher.sent?.(node, request, request)
      this.#send({ type: 'request', from, to: target.options.nodeId, call, text: describeRequest(request) })
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error
      this.#logOnce(node, `cannot send ${describeRequest(request)} to ${target.options.nodeId}: its version is too old`)
      this.step(node, { type: 'failed', id, errorCode: ErrorCode.UNSUPPORTED_VERSION })
    }
  }

  #respond(node: SimNode, id: number, response: RaftResponse): void {
    const call = node.inbound.get(id)
    if (call === undefined) return this.#logOnce(node, `answers: ${describeResponse(response)}`)
    node.inbound.delete(id)
    this.#watcher.sent?.(node, response, call.request)
    const bytes = encodeMessage(typeOf(call.api, 'Response'), response.body, call.version)
    const text = describeResponse(response)
    this.#send({ type: 'respond', from: call.to, to: call.from, call, bytes, text })
  }

  #send(packet: Packet): void {
    if (!this.cuts.has(`${packet.from} ${packet.to}`)) this.packets.push(packet)
  }

  #logOnce(node: SimNode, text: string): void {
    this.#trace(`${node.options.nodeId}  ${text}`)
  }
}

function fill(response: RaftResponse, bytes: Buffer | null): void {
  if (bytes === null) return
  if (response.api === 'Fetch') {
    response.body.responses[0]!.partitions[0]!.records = bytes
  } else if (response.api === 'FetchSnapshot') {
    response.body.topics[0]!.partitions[0]!.unalignedRecords = bytes.subarray(0, SNAPSHOT_PIECE)
  }
}

/** Adds the committed batches below `offset` to the state of the node. */
function apply(node: SimNode, offset: number): void {
  for (const batch of node.disk.batches) {
    if (batch.baseOffset < node.applied || batch.endOffset > offset) continue
    node.digest = digestOf(batch, node.digest)
    node.applied = batch.endOffset
  }
}

function typeOf(api: RaftApi, kind: 'Request' | 'Response'): AnyMessageType {
  const type = messageTypeByName(`${api}${kind}`)
  assert(type !== null && type !== undefined, `${api} is an API`)
  return type
}

export function directoryOf(id: number, disk = 0): Uuid {
  return Buffer.from([...Buffer.alloc(14), disk, id]).toString('base64url')
}

function endpointOf(id: number): { name: string; host: string; port: number } {
  return { name: LISTENER, host: `node${id}`, port: FIRST_PORT + id }
}

export function voterAt(id: number, kind: 'static' | 'dynamic'): Voter {
  const isStatic = kind === 'static'
  return {
    id,
    directoryId: isStatic ? ZERO_UUID : directoryOf(id),
    endpoints: [endpointOf(id)],
    kraftVersions: { min: 0, max: isStatic ? 0 : 1 },
  }
}
