/**
 * Runs the scripts in `testdata`. A line that begins with `>` is a command. The indented lines below it are its trace.
 * `#` begins a comment. `commands` describes all commands.
 */
import { assert } from '@ottla/base'
import {
  createAddRaftVoterRequest,
  createAddRaftVoterRequestListener,
  createRemoveRaftVoterRequest,
  createVoteRequest,
  createVoteRequestPartitionData,
  createVoteRequestTopicData,
} from '@ottla/protocol'
import { Cluster, type DriverBug, directoryOf, type Packet, type SimNode, voterAt } from './cluster.test-support.ts'
import { NodeDisk } from './disk.test-support.ts'
import type { RaftApi, RaftRequest, VoterSet } from './interface.ts'
import { fetchRequest, fetchSnapshotRequest } from './messages.ts'
import { InvariantsWatcher } from './watcher.test-support.ts'

/** If one command delivers more packets than this, the nodes send messages to each other without end. */
const MAX_PACKETS = 2000

class Script {
  trace: string[] = []
  readonly #cluster: Cluster
  #bootstrap: number[] = []

  constructor(bug?: DriverBug) {
    const watcher = new InvariantsWatcher()
    this.#cluster = new Cluster({ trace: (line) => this.trace.push(line), watcher, bug })
    watcher.cluster = this.#cluster
  }

  run(line: string): string[] {
    this.trace = []
    const [name = '', ...args] = line.split(/\s+/)
    const command = commands[name]
    assert(command !== undefined, `${name} is a command`)
    command(this, args)
    return this.trace
  }

  get cluster(): Cluster {
    return this.#cluster
  }

  node(id: string | undefined): SimNode {
    return this.#cluster.node(Number(id))
  }

  add(ids: readonly string[], kind: 'static' | 'dynamic'): void {
    this.#bootstrap = ids.map(Number)
    const voters = this.#bootstrap.map((id) => voterAt(id, kind))
    const nodes = this.#bootstrap.map((id) => this.#cluster.add(id, kind === 'static' ? voters : [], this.#bootstrap))
    for (const node of nodes) {
      if (kind === 'dynamic') node.disk.snapshots.push(formatted(voters))
      this.#cluster.start(node)
    }
  }

  observe(ids: readonly string[], options: { readonly isController?: boolean; readonly autoJoin?: boolean }): void {
    for (const id of ids) this.#cluster.start(this.#cluster.add(Number(id), [], this.#bootstrap, options))
  }

  /** Delivers all messages, and also the messages that the nodes send because of them. Stops after `limit` messages. */
  deliver(links: readonly string[] = [], limit = MAX_PACKETS): void {
    const isMeant = ({ from, to }: { from: number; to: number }): boolean =>
      links.length === 0 || links.includes(`${from}->${to}`)
    for (let count = 0; ; count++) {
      const packet = this.#cluster.packets.find(isMeant)
      if (packet === undefined) return
      if (count === limit) return assert(limit < MAX_PACKETS, 'the nodes come to rest')
      this.#cluster.deliver(packet)
    }
  }

  /** Moves all clocks by the same time. Packets arrive without a delay. */
  pass(ms: number): void {
    const nodes = [...this.#cluster.nodes.values()]
    for (let leftMs = ms; ;) {
      this.deliver()
      const waits = nodes.map(({ machine, nowMs }) => (machine === null ? Infinity : machine.wakeAtMs - nowMs))
      const stepMs = Math.min(leftMs, Math.max(1, Math.ceil(Math.min(...waits))))
      if (leftMs <= 0) return
      for (const node of nodes) this.#cluster.advance(node, node.nowMs + stepMs)
      leftMs -= stepMs
    }
  }
}

function formatted(voters: VoterSet): SimNode['disk']['snapshots'][0] {
  return { offset: 0, epoch: 0, digest: 0, kraftVersion: 1, voters }
}

const commands: Readonly<Record<string, (script: Script, args: string[]) => void>> = {
  /** voters 1 2 3: controllers that are the voters. The voters are in the log. */
  voters: (script, ids) => script.add(ids, 'dynamic'),
  /** static-voters 1 2 3: the same, but the voters are in `controller.quorum.voters`, and kraft.version is 0. */
  'static-voters': (script, ids) => script.add(ids, 'static'),
  /** observers 4 5: controllers that are not voters. */
  observers: (script, ids) => script.observe(ids, {}),
  /** joiners 4: controllers that add themselves to the voters. */
  joiners: (script, ids) => script.observe(ids, { autoJoin: true }),
  /** brokers 6: nodes that cannot become voters. */
  brokers: (script, ids) => script.observe(ids, { isController: false }),
  /** elect 1: node 1 becomes the leader, and all others follow it. The trace has only the result. */
  elect: (script, [id]) => {
    const node = script.node(id)
    for (let tries = 0; node.term === null && tries < 20; tries++) {
      script.cluster.advance(node, node.nowMs + 500)
      script.deliver()
    }
    script.trace = []
    commands['state']!(script, [])
  },
  /** time 1 2000: moves the clock of node 1 by 2000 ms. */
  time: (script, [id, ms]) => {
    const node = script.node(id)
    script.cluster.advance(node, node.nowMs + Number(ms))
  },
  /** pass 3000: moves the clocks of all nodes by 3000 ms, and messages arrive. The trace does not show the messages. */
  pass: (script, [ms]) => {
    script.pass(Number(ms))
    script.trace = script.trace.filter((line) => !line.includes(' -> '))
  },
  /** deliver, or deliver 1->2 2->1: messages arrive, and the responses to them. */
  deliver: (script, links) => script.deliver(links),
  /** some 3 1->2 2->1: the next three messages arrive. */
  some: (script, [count, ...links]) => script.deliver(links, Number(count)),
  /** lead 1 2: node 2 elects node 1. The other nodes do not know this yet. */
  lead: (script, [id, other]) => {
    const node = script.node(id)
    const voter = script.node(other)
    const isMeant = ({ from, to, type }: Packet): boolean =>
      (from === Number(id) && to === Number(other)) ||
      (from === Number(other) && to === Number(id) && type === 'respond')
    for (let tries = 0; node.machine?.describe().role !== 'Leader'; tries++) {
      assert(tries < 1000, `node ${id} is elected`)
      const packet = script.cluster.packets.find(isMeant)
      if (packet !== undefined) {
        script.cluster.deliver(packet)
      } else {
        for (const one of [node, voter]) script.cluster.advance(one, one.nowMs + 100)
      }
    }
    script.cluster.packets = script.cluster.packets.filter(({ from }) => from === Number(id))
    script.trace = [`${id}  leads epoch ${node.machine.describe().epoch}, and nobody knows`]
  },
  /** drop, or drop 1->2: messages that have not arrived yet are lost. */
  drop: ({ cluster }, links) => {
    cluster.packets = cluster.packets.filter(({ from, to }) => links.length > 0 && !links.includes(`${from}->${to}`))
  },
  /** cut 1: the node cannot send or receive anything. */
  cut: ({ cluster }, ids) => {
    for (const other of cluster.nodes.keys()) {
      for (const id of ids) cluster.cuts.add(`${id} ${other}`).add(`${other} ${id}`)
    }
    cluster.packets = cluster.packets.filter(({ from, to }) => !cluster.cuts.has(`${from} ${to}`))
  },
  heal: ({ cluster }) => cluster.cuts.clear(),
  /** crash 1: the process dies, and its unflushed data is lost. */
  crash: (script, ids) => {
    for (const id of ids) script.cluster.crash(script.node(id))
  },
  start: (script, ids) => {
    for (const id of ids) script.cluster.start(script.node(id))
  },
  /** refused 2 1: node 2 loses its connection to node 1, and the port of node 1 refuses a new one. */
  refused: (script, [id, leader]) => {
    const leaderId = Number(leader)
    script.cluster.step(script.node(id), { type: 'leaderDisconnected', leaderId })
    script.cluster.step(script.node(id), { type: 'leaderProbed', leaderId, accepted: false })
  },
  /** stop 1: asks the process to stop. */
  stop: (script, [id]) => script.cluster.step(script.node(id), { type: 'stop' }),
  resign: (script, [id]) => {
    const node = script.node(id)
    script.cluster.step(node, { type: 'resign', epoch: node.machine!.describe().epoch })
  },
  /** slow 2: the disk of node 2 does not flush by itself. */
  slow: (script, [id]) => {
    script.node(id).isSlow = true
  },
  /** little 1: node 1 answers each Fetch with one batch. */
  little: (script, ids) => {
    for (const id of ids) script.node(id).sendsLittle = true
  },
  flush: (script, [id]) => script.cluster.flush(script.node(id)),
  /** append 1 a b: the leader appends two records in one batch. */
  append: (script, [id, ...values]) => script.cluster.append(script.node(id), values),
  /** snapshot 1: node 1 writes a snapshot of all committed records, and deletes the log before it. */
  snapshot: (script, [id]) => script.cluster.takeSnapshot(script.node(id), true),
  /** add 1 4: an administrator asks node 1 to make node 4 a voter. */
  add: (script, [id, voter]) => {
    const { directoryId, endpoints } = script.node(voter).options
    const listeners = endpoints.map((one) => createAddRaftVoterRequestListener(one))
    const body = createAddRaftVoterRequest({ voterId: Number(voter), voterDirectoryId: directoryId, listeners })
    script.cluster.request(script.node(id), { api: 'AddRaftVoter', body: { ...body, clusterId: null } })
  },
  /** remove 1 3: an administrator asks node 1 to remove voter 3. */
  remove: (script, [id, voter]) => {
    const body = createRemoveRaftVoterRequest({ voterId: Number(voter), voterDirectoryId: directoryOf(Number(voter)) })
    script.cluster.request(script.node(id), { api: 'RemoveRaftVoter', body: { ...body, clusterId: null } })
  },
  /**
   * ask 2 Vote from=1 epoch=3 log=5@2 voter=2 cluster=x topic=y: node 2 gets a request with these fields. No node of
   * the cluster has sent it.
   */
  ask: (script, [id, api, ...fields]) => {
    const value = new Map(fields.map((field) => field.split('=') as [string, string]))
    script.cluster.request(script.node(id), madeUp(api!, value))
  },
  /** listener 2 SECOND: from its next start on, node 2 has one more listener for controllers. */
  listener: (script, [id, name]) => {
    const node = script.node(id)
    const endpoint = { name: name!, host: `node${id}`, port: 10_000 }
    node.options = { ...node.options, endpoints: [...node.options.endpoints, endpoint] }
  },
  /** new-disk 2: node 2 gets an empty disk with a new directory id. */
  'new-disk': (script, [id]) => {
    const node = script.node(id)
    node.disk = new NodeDisk()
    node.options = { ...node.options, directoryId: directoryOf(Number(id), 1), autoJoin: true }
  },
  /** upgrade 1: node 1 raises kraft.version to 1. */
  upgrade: (script, [id]) =>
    script.cluster.step(script.node(id), { type: 'upgradeKRaftVersion', version: 1, validateOnly: false }),
  /** old 3 Vote 1: node 3 supports the API Vote only up to version 1. */
  old: (script, [id, api, version]) => {
    script.node(id).maxVersions[api as RaftApi] = Number(version)
  },
  /** state: shows the role, the epoch, the log and the voters of each node. */
  state: ({ cluster, trace }) => {
    for (const [id, { machine }] of cluster.nodes) {
      if (machine === null) {
        trace.push(`${id}  is down`)
        continue
      }
      const { role, epoch, leaderId, logEndOffset, highWatermark, voters } = machine.describe()
      const leader = leaderId < 0 ? 'no leader' : `leader ${leaderId}`
      const ids = voters.map((voter) => voter.id).join(',')
      trace.push(
        `${id}  ${role}, epoch ${epoch}, ${leader}, log to ${logEndOffset}, committed to ${highWatermark}, voters ${ids || 'unknown'}`,
      )
    }
  },
}

function madeUp(api: string, value: ReadonlyMap<string, string>): RaftRequest {
  const [lastOffset, lastOffsetEpoch] = (value.get('log') ?? '0@0').split('@').map(Number)
  const from = Number(value.get('from') ?? 1)
  const epoch = Number(value.get('epoch') ?? 0)
  const clusterId = value.get('cluster') ?? null
  const topicName = value.get('topic') ?? '__cluster_metadata'
  if (api === 'Vote') {
    const partition = createVoteRequestPartitionData({
      replicaId: from,
      replicaEpoch: epoch,
      replicaDirectoryId: directoryOf(from),
      lastOffset: lastOffset!,
      lastOffsetEpoch: lastOffsetEpoch!,
      preVote: value.has('pre'),
    })
    const topics = [createVoteRequestTopicData({ topicName, partitions: [partition] })]
    return { api, body: createVoteRequest({ clusterId, voterId: Number(value.get('voter') ?? -1), topics }) }
  }
  const sender = { clusterId: clusterId ?? 'cluster', replica: { id: from, directoryId: directoryOf(from) }, epoch }
  if (api === 'Fetch') return fetchRequest(sender, { endOffset: lastOffset!, lastEpoch: lastOffsetEpoch! }, -1)
  assert(api === 'FetchSnapshot', `${api} can be made up`)
  const id = { offset: lastOffset!, epoch: lastOffsetEpoch! }
  return fetchSnapshotRequest(sender, id, Number(value.get('position') ?? 0))
}

/** Runs a script, and returns it with the new traces. Throws AssertionError if the cluster breaks an invariant. */
export function runScript(text: string, bug?: DriverBug): string {
  const script = new Script(bug)
  const lines: string[] = []
  for (const line of text.trimEnd().split('\n')) {
    if (line.startsWith('  ')) continue
    lines.push(line)
    if (line.startsWith('> ')) lines.push(...script.run(line.slice(2).trim()).map((one) => `  ${one}`))
  }
  return `${lines.join('\n')}\n`
}
