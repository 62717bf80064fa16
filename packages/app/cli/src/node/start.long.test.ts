/** `ottla start` and `ottla storage` as child processes. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { PeerConnection } from '@ottla/net'
import {
  BatchBuilder,
  createMetadataRequest,
  createMetadataRequestTopic,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  MetadataRequestType,
  MetadataResponseType,
  ProduceRequestType,
  ProduceResponseType,
  readRecords,
} from '@ottla/protocol'
import { NodeClock, NodeNetwork } from '@ottla/server'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { clientOnce, failureOf, Ottla, ottla, removeScratch, scratchDir } from '../child.test-support.ts'

afterEach(removeScratch)

const CLUSTER = 'MkU3OEVBNTcwNTJENDM2Qg'

/** Writes the server.properties that comes with Apache Kafka for a combined node, but with free ports. */
function writeProperties(dir: string, more: Record<string, string> = {}): string {
  const file = join(dir, 'server.properties')
  const keys = {
    'process.roles': 'broker,controller',
    'node.id': '1',
    'controller.quorum.bootstrap.servers': 'localhost:0',
    listeners: 'PLAINTEXT://:0,CONTROLLER://:0',
    'advertised.listeners': 'PLAINTEXT://localhost:0,CONTROLLER://localhost:0',
    'inter.broker.listener.name': 'PLAINTEXT',
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL',
    'num.network.threads': '3',
    'log.dirs': join(dir, 'logs'),
    'offsets.topic.replication.factor': '1',
    ...more,
  }
  writeFileSync(
    file,
    Object.entries(keys)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  )
  return file
}

async function format(file: string, ...more: string[]): Promise<string> {
  const ended = await ottla(['storage', 'format', '-t', CLUSTER, '-c', file, '--standalone', ...more])
  expect(ended).toMatchObject({ code: 0, err: '' })
  return ended.out
}

describe('ottla storage', () => {
  it('random-uuid prints an id', async () => {
    expect((await ottla(['storage', 'random-uuid'])).out).toMatch(/^[\w-]{22}\n$/)
  })

  it('formats only once, and shows information about the directory', async () => {
    const dir = scratchDir()
    const file = writeProperties(dir)
    const logs = join(dir, 'logs')
    const before = await ottla(['storage', 'info', '-c', file])
    expect(before).toMatchObject({ code: 1, out: `Found problem:\n  ${logs} does not exist\n\n` })
    expect(await format(file)).toBe(
      `Formatting dynamic metadata voter directory ${logs} with metadata.version 4.3-IV0.\n`,
    )
    const info = await ottla(['storage', 'info', '-c', file])
    expect(info.code).toBe(0)
    expect(info.out).toMatch(
      new RegExp(
        `^Found log directory:\n  ${logs}\n\nFound metadata: MetaProperties\\(version=1, clusterId=${CLUSTER}, nodeId=1, directoryId=[\\w-]{22}\\)\n\n$`,
      ),
    )
    const again = await ottla(['storage', 'format', '-t', CLUSTER, '-c', file, '--standalone'])
    expect(again).toMatchObject({
      code: 1,
      err: `ottla: Log directory ${logs} is already formatted. Use --ignore-formatted to ignore this directory and format the others.\n`,
    })
    expect(await format(file, '--ignore-formatted')).toBe('All of the log directories are already formatted.\n')
    const other = await ottla(['storage', 'format', '-t', 'AnotherClusterAAAAAAAA', '-c', file, '--standalone', '-g'])
    expect(other).toMatchObject({
      code: 1,
      err: `ottla: ${logs} belongs to cluster ${CLUSTER}, not to AnotherClusterAAAAAAAA\n`,
    })
  })

  it('lists stray directories, and removes only those that are named and confirmed', async () => {
    const dir = scratchDir()
    const file = writeProperties(dir)
    const names = ['orders-0.aa-stray', 'orders-1.bb-stray', 'not-stray-0']
    for (const name of names) {
      mkdirSync(join(dir, 'logs', name), { recursive: true })
      writeFileSync(join(dir, 'logs', name, '0.log'), 'abc')
    }
    const listed = await ottla(['storage', 'strays', '-c', file, '-o', 'json'])
    expect(JSON.parse(listed.out)).toMatchObject([{ bytes: 3 }, { bytes: 3 }])
    const remainingAfter = async (...args: string[]): Promise<number> => {
      await ottla(['storage', 'remove-strays', '-c', file, ...args])
      return readdirSync(join(dir, 'logs')).length
    }
    expect(await remainingAfter('--all')).toBe(3)
    expect(await remainingAfter('--yes')).toBe(3)
    expect(await remainingAfter('--yes', names[0]!, 'not-stray-0')).toBe(3)
    expect(await remainingAfter('--yes', names[0]!)).toBe(2)
    expect(await remainingAfter('--yes', '--all')).toBe(1)
  })

  it('rejects wrong voters, releases and features', async () => {
    const file = writeProperties(scratchDir())
    const base = ['storage', 'format', '-t', CLUSTER, '-c', file]
    for (const [args, text] of [
      [[], 'you must specify one of the following: --standalone'],
      [['--standalone', '--release-version', '9.9'], 'Unknown metadata.version 9.9'],
      [['--standalone', '--feature', 'no.such=1'], 'Unsupported feature: no.such. Supported features are: '],
      [['--standalone', '--feature', 'group.version=99'], 'No feature:group.version with feature level 99'],
      [['--standalone', '--feature', 'group.version'], 'expected key=value'],
      [['--standalone', '--feature', 'kraft.version=0'], 'kraft.version=0 cannot be used with a dynamic quorum'],
      [['--standalone', '--no-initial-controllers'], 'use only one of --standalone and --no-initial-controllers'],
      [['--initial-controllers', '1@127.0.0.1:9093'], 'expected ID@HOST:PORT:DIRECTORY_ID'],
      [['--standalone', '--add-scram', 'SCRAM-SHA-256=[name=a]'], "You must supply 'password'"],
    ] as const) {
      expect(await failureOf([...base, ...args]), args.join(' ')).toContain(text)
    }
    expect(existsSync(join(file, '..', 'logs'))).toBe(false)
    expect(await format(file, '--release-version', '4.1')).toContain('with metadata.version 4.1-IV1.')
  })

  it('formats for static voters, at kraft.version 0', async () => {
    const dir = scratchDir()
    const file = writeProperties(dir, { 'controller.quorum.voters': '1@localhost:9093' })
    const ended = await ottla(['storage', 'format', '-t', CLUSTER, '-c', file])
    expect(ended.out).toBe(`Formatting metadata directory ${join(dir, 'logs')} with metadata.version 4.3-IV0.\n`)
    const running = new Ottla(['start', '-c', file])
    await running.says(`cluster ${CLUSTER}`)
    running.child.kill('SIGTERM')
    expect((await running.ended).code).toBe(0)
  })
})

describe('ottla start', () => {
  it('starts with a file for Apache Kafka, lists the keys for a JVM, and stops cleanly', async () => {
    const dir = scratchDir()
    const file = writeProperties(dir, { 'metric.reporters': 'com.example.Reporter', 'no.such.key': '1' })
    await format(file)
    const running = new Ottla(['start', '-c', file, '--override', 'ottla.http.address=127.0.0.1:0'])
    const line = await running.says('\n')
    expect(line).toMatch(
      /^ottla node 1 ready in \d+ ms: PLAINTEXT:\/\/127\.0\.0\.1:\d+,CONTROLLER:\/\/127\.0\.0\.1:\d+, http/,
    )
    const metrics = /(http:\S+\/metrics),/.exec(line)![1]!
    expect((await fetch(metrics)).status).toBe(200)
    // The controller's listener answers, too.
    const port = Number(/CONTROLLER:\/\/127\.0\.0\.1:(\d+)/.exec(line)![1])
    const address = { host: '127.0.0.1', port }
    const peer = await PeerConnection.connect({
      network: new NodeNetwork(),
      address,
      clock: new NodeClock(),
      clientId: null,
    })
    expect((await peer.apiVersions('test', '1')).errorCode).toBe(0)
    peer.close()
    running.child.kill('SIGTERM')
    const ended = await running.ended
    expect(ended.code).toBe(0)
    expect(ended.err.match(/ignoring JVM-specific configs keys=metric\.reporters/g)).toHaveLength(1)
    expect(ended.err.match(/ignoring unknown configs keys=no\.such\.key/g)).toHaveLength(1)
  })

  it('S1 S7 S53: warns, opens no debugger and no Kafka Connect, and binds a listener without a host to all addresses if other machines may connect', async () => {
    const file = writeProperties(scratchDir(), { 'ottla.allow.remote.plaintext': 'true' })
    const running = new Ottla(['start', '-c', file])
    const line = await running.says('ready in')
    expect(line).toMatch(/: PLAINTEXT:\/\/(0\.0\.0\.0|\[::\]):\d+,CONTROLLER:\/\/(0\.0\.0\.0|\[::\]):\d+,/)
    running.child.kill('SIGUSR1')
    await clientOnce(`127.0.0.1:${/:(\d+),CONTROLLER/.exec(line)![1]}`, 'after the signal')
    if (process.platform === 'linux') {
      const named = Array.from(line.matchAll(/:(\d+)[,/]/g), ([, port]) => Number(port))
      expect(listeningPorts(running.child.pid!)).toEqual(new Set(named))
    }
    running.child.kill('SIGTERM')
    const { code, err } = await running.ended
    expect(code).toBe(0)
    expect(err).toContain('other machines can use PLAINTEXT, CONTROLLER without authentication')
    expect(err).not.toContain('Debugger')
    vi.stubEnv('NODE_OPTIONS', '--inspect=0')
    const refusal = await failureOf(['start', '-c', file]).finally(() => vi.unstubAllEnvs())
    expect(refusal).toContain('remove --inspect')
  })

  it('names the line to add if the cluster has too few brokers for the offsets topic', async () => {
    const file = writeProperties(scratchDir(), { 'offsets.topic.replication.factor': '3' })
    const running = new Ottla(['start', '-c', file])
    await running.says('ready in')
    running.child.kill('SIGTERM')
    expect((await running.ended).err).toContain(
      'consumer groups wait until 3 brokers are running, because offsets.topic.replication.factor is 3. If the cluster has only 1 broker, add to server.properties: offsets.topic.replication.factor=1\n',
    )
  })

  it('formats a directory only if it is empty or missing', async () => {
    const dir = scratchDir()
    const file = writeProperties(dir)
    const running = new Ottla(['start', '-c', file])
    await running.says('ready in')
    running.child.kill('SIGTERM')
    expect((await running.ended).err).toContain('formatted the empty log directories')
    rmSync(join(dir, 'logs', 'meta.properties'))
    rmSync(join(dir, 'logs', 'ottla-identity'))
    const ended = await ottla(['start', '-c', file])
    expect(ended.code).toBe(1)
    expect(ended.err).toContain('has files but no meta.properties')
    expect(existsSync(join(dir, 'logs', 'meta.properties'))).toBe(false)
  })

  it('explains how to add a directory, with a command that works', async () => {
    const dir = scratchDir()
    await format(writeProperties(dir))
    const file = writeProperties(dir, { 'log.dirs': `${join(dir, 'logs')},${join(dir, 'more')}` })
    const { err } = await ottla(['start', '-c', file])
    const advice = /^ottla: .*more is not formatted.* run `ottla (storage format .*)`\n$/.exec(err)![1]!
    expect(await ottla(advice.split(' '))).toMatchObject({ code: 0, err: '' })
    const running = new Ottla(['start', '-c', file])
    await running.says('ready in')
    running.child.kill('SIGTERM')
    expect((await running.ended).code).toBe(0)
  })

  it('explains in one line why it does not start', async () => {
    const dir = scratchDir()
    const file = writeProperties(dir)
    await format(file)
    const unreadable = join(dir, 'unreadable')
    mkdirSync(unreadable)
    for (const [args, text] of [
      [['-c', join(dir, 'missing.properties')], 'missing.properties does not exist'],
      [['-c', unreadable], `${unreadable} is a directory`],
      [
        ['-c', file, '--override', 'zookeeper.connect=localhost:2181', '--override', 'process.roles='],
        'zookeeper.connect is a ZooKeeper-era config',
      ],
      [['-c', file, '--override', 'node.id=2'], 'belongs to node 1, but node.id is 2'],
      [['-c', file, '--override', 'num.partitions=none'], 'num.partitions'],
      [
        ['-c', file, '--override', 'listeners=PLAINTEXT://0.0.0.0:0,CONTROLLER://:0'],
        'ottla.allow.remote.plaintext=true',
      ],
      [['-c', file, '--override', 'broken'], '--override broken: expected key=value'],
    ] as const) {
      expect(await failureOf(['start', ...args]), args.join(' ')).toContain(text)
    }
    const ended = await ottla(['start', '-c', file, '--override', 'node.id=2'])
    const line = `ottla: ${join(dir, 'logs')} belongs to node 1, but node.id is 2\n`
    expect(ended).toEqual({ code: 1, out: '', err: line })
  })

  it('stops cleanly under load, and keeps all acknowledged records', async () => {
    const dir = scratchDir()
    const file = writeProperties(dir, { 'auto.create.topics.enable': 'true' })
    const running = new Ottla(['start', '-c', file])
    const port = Number(/PLAINTEXT:\/\/127\.0\.0\.1:(\d+)/.exec(await running.says('ready in'))![1])
    const peer = await connect(port)
    await autoCreate(peer, 'load')
    let acknowledged = 0
    const loop = (async (): Promise<void> => {
      for (;;) {
        await produceOne(peer, 'load', `value ${acknowledged}`)
        acknowledged++
      }
    })().catch(() => {})
    while (acknowledged < 200) await new Promise((resolve) => setTimeout(resolve, 5))
    running.child.kill('SIGTERM')
    expect((await running.ended).code).toBe(0)
    await loop
    const segment = readFileSync(join(dir, 'logs', 'load-0', '00000000000000000000.log'))
    const values: string[] = []
    for (let at = 0; at < segment.length; at += 12 + segment.readInt32BE(at + 8)) {
      for (const { value } of readRecords(segment, at).records ?? []) values.push(value!.toString())
    }
    expect(values.slice(0, acknowledged)).toEqual(Array.from({ length: acknowledged }, (_, n) => `value ${n}`))
    expect(existsSync(join(dir, 'logs', '.kafka_cleanshutdown'))).toBe(true)
  })

  it.skipIf(process.getuid?.() === 0)('a directory that may not be written: one line', async () => {
    const dir = scratchDir()
    const closed = join(dir, 'closed')
    mkdirSync(closed)
    chmodSync(closed, 0o500)
    const file = writeProperties(dir, { 'log.dirs': join(closed, 'logs') })
    const ended = await ottla(['start', '-c', file])
    expect(ended.code).toBe(1)
    expect(ended.err).toContain('permission denied')
  })
})

async function connect(port: number): Promise<PeerConnection> {
  const address = { host: '127.0.0.1', port }
  return await PeerConnection.connect({ network: new NodeNetwork(), address, clock: new NodeClock(), clientId: 'load' })
}

async function autoCreate(peer: PeerConnection, topic: string): Promise<void> {
  for (;;) {
    const topics = [createMetadataRequestTopic({ name: topic })]
    const request = createMetadataRequest({ topics, allowAutoTopicCreation: true })
    const response = await peer.request(MetadataRequestType, MetadataResponseType, 9, request)
    if (response.topics[0]!.errorCode === 0) return
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
}

async function produceOne(peer: PeerConnection, topic: string, value: string): Promise<void> {
  const builder = new BatchBuilder({ baseOffset: 0, leaderEpoch: -1 })
  builder.append(Date.now(), null, Buffer.from(value))
  const partition = createProduceRequestPartitionProduceData({ index: 0, records: builder.build() })
  const topicData = [createProduceRequestTopicProduceData({ name: topic, partitionData: [partition] })]
  const request = createProduceRequest({ acks: -1, timeoutMs: 5000, topicData })
  const response = await peer.request(ProduceRequestType, ProduceResponseType, 9, request)
  const { errorCode } = response.responses[0]!.partitionResponses[0]!
  if (errorCode !== 0) throw new Error(`error ${errorCode}`)
}

/** The TCP ports at which a process of Linux listens. */
function listeningPorts(pid: number): Set<number> {
  const open = readdirSync(`/proc/${pid}/fd`).map((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`)
    } catch {
      // The process has closed the file meanwhile.
      return null
    }
  })
  const tables = ['/proc/net/tcp', '/proc/net/tcp6'].filter((table) => existsSync(table))
  const rows = tables.flatMap((table) => readFileSync(table, 'utf8').split('\n')).map((row) => row.trim().split(/\s+/))
  const own = rows.filter((row) => row[3] === '0A' && open.includes(`socket:[${row[9]}]`))
  return new Set(own.map((row) => Number.parseInt(row[1]!.split(':')[1]!, 16)))
}

describe('ottla storage recover', () => {
  /** A node that has acknowledged three records. */
  async function startNode() {
    const dir = scratchDir()
    const file = writeProperties(dir, { 'auto.create.topics.enable': 'true' })
    const running = new Ottla(['start', '-c', file])
    const peer = await connect(Number(/PLAINTEXT:\/\/127\.0\.0\.1:(\d+)/.exec(await running.says('ready in'))![1]))
    await autoCreate(peer, 'load')
    for (const value of ['first', 'second', 'third']) await produceOne(peer, 'load', value)
    peer.close()
    const logs = join(dir, 'logs')
    const segment = join(logs, 'load-0', '00000000000000000000.log')
    return {
      logs,
      segment,
      wal: join(logs, 'ottla.wal'),
      recover: () => ottla(['storage', 'recover', '-c', file]),
      async losePower(): Promise<void> {
        running.child.kill('SIGKILL')
        await running.ended
        writeFileSync(segment, '')
      },
    }
  }

  it('rejects a running node', async () => {
    const node = await startNode()
    expect(await node.recover()).toMatchObject({
      code: 1,
      err: expect.stringContaining('Stop the node first') as unknown,
    })
    expect(existsSync(node.wal)).toBe(true)
    await node.losePower()
  })

  it('restores the segments, and has nothing to do the second time', async () => {
    const node = await startNode()
    await node.losePower()
    expect((await ottla(['debug', 'log', node.segment])).err).toContain('write-ahead log')
    expect(await node.recover()).toMatchObject({ code: 0, out: expect.stringContaining('into 1 partition') as unknown })
    expect(readdirSync(node.logs, { recursive: true }).join()).not.toMatch(/wal|cleanshutdown/)
    expect(await node.recover()).toMatchObject({ code: 0, out: `${node.logs}: nothing to replay\n` })
    const dumped = await ottla(['debug', 'log', node.segment])
    expect(dumped).toEqual({ code: 0, out: expect.stringMatching(/first.*second.*third/s) as unknown, err: '' })
  })

  it.each([
    ['second', 'lost:  offset 1 '],
    ['third', 'offset 2 '],
  ])('fails every time if the %s record is damaged', async (value, evidence) => {
    const node = await startNode()
    await node.losePower()
    const path = join(node.wal, readdirSync(node.wal)[0]!)
    const bytes = readFileSync(path)
    bytes.write('X', bytes.indexOf(value))
    writeFileSync(path, bytes)
    const failure = { code: 1, err: expect.stringContaining(evidence) as unknown }
    expect([await node.recover(), await node.recover()]).toMatchObject([failure, failure])
  })
})
