/** Starts, stops and kills a node in the simulated world. */

import { BrokerLifecycle, RegistrationError } from '@ottla/broker'
import { ControllerShard } from '@ottla/controller'
import {
  BrokerHeartbeatRequestType,
  createBrokerHeartbeatRequest,
  createMetadataRequest,
  createUnregisterBrokerRequest,
  ErrorCode,
  MetadataRequestType,
  MetadataResponseType,
  UnregisterBrokerRequestType,
} from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import type { KafkaNode } from './kafka-node.ts'
import { createTopics } from './lifecycle/create-topics.ts'
import { fetchValues, produce, SimMachine } from './node.test-support.ts'

function brokerOf(node: KafkaNode): { fenced: boolean; epoch: number; incarnationId: string } {
  return node.broker.metadata.image.cluster.broker(1)!
}

describe('KafkaNode', () => {
  it('is fenced after its registration, and clients see it when it has read this registration', async () => {
    const machine = new SimMachine(1)
    const starting = machine.start()
    // A client that connects too early waits. It gets no error and no response without brokers.
    const early = machine.connect()
    const node = await machine.clock.drive(starting)
    const peer = await machine.clock.drive(early)
    const registration = node.broker.metadata.image.cluster.broker(1)!
    expect(registration).toMatchObject({ fenced: false, inControlledShutdown: false, rack: null })
    expect(registration.epoch).toBe(node.broker.brokerEpoch)
    expect([...registration.listeners.values()]).toEqual([
      { name: 'PLAINTEXT', host: '127.0.0.1', port: 9092, securityProtocol: 0 },
    ])
    expect(registration.directories).toHaveLength(1)
    expect(registration.cordonedDirectories).toEqual([])
    expect(node.broker.metadata.image.cluster.controllers.get(1)!.listeners.get('CONTROLLER')!.port).toBe(9093)
    expect([...node.broker.metadata.image.features.all()]).toEqual([
      ['eligible.leader.replicas.version', 1],
      ['group.version', 1],
      ['share.version', 1],
      ['streams.version', 1],
      ['transaction.version', 2],
      ['metadata.version', 30],
    ])
    expect(node.notReady()).toBe(null)
    const all = createMetadataRequest({ topics: null })
    const response = await machine.clock.drive(peer.request(MetadataRequestType, MetadataResponseType, 12, all))
    expect(response.brokers.map(({ nodeId }) => nodeId)).toEqual([1])
    await machine.clock.drive(node.stop())
  })

  it('each listener responds with its own address', async () => {
    const machine = new SimMachine(15)
    const node = await machine.clock.drive(
      machine.start({
        listeners: 'INTERNAL://:9092,EXTERNAL://:9094,CONTROLLER://:9093',
        'advertised.listeners': 'INTERNAL://inside:9092,EXTERNAL://outside:443',
        'listener.security.protocol.map': 'INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT',
        'inter.broker.listener.name': 'INTERNAL',
        'ottla.allow.remote.plaintext': 'true',
      }),
    )
    const seen: string[] = []
    for (const port of [9092, 9094]) {
      const peer = await machine.clock.drive(machine.connect(port))
      const all = createMetadataRequest({ topics: null })
      const response = await machine.clock.drive(peer.request(MetadataRequestType, MetadataResponseType, 12, all))
      seen.push(...response.brokers.map((broker) => `${broker.host}:${broker.port}`))
    }
    expect(seen).toEqual(['inside:9092', 'outside:443'])
    await machine.clock.drive(node.stop())
  })

  it('a running broker can be unregistered. Then its heartbeats are rejected', async () => {
    const machine = new SimMachine(16)
    const node = await machine.clock.drive(machine.start())
    const { controller, brokerEpoch } = node.broker
    const request = createUnregisterBrokerRequest({ brokerId: 1 })
    expect((await machine.clock.drive(controller.send(UnregisterBrokerRequestType, request))).errorCode).toBe(0)
    await machine.clock.runFor(5000)
    expect(node.broker.metadata.image.cluster.broker(1)).toBe(undefined)
    const heartbeat = createBrokerHeartbeatRequest({ brokerId: 1, brokerEpoch })
    const response = await machine.clock.drive(controller.send(BrokerHeartbeatRequestType, heartbeat))
    expect(response.errorCode).toBe(ErrorCode.BROKER_ID_NOT_REGISTERED)
    await machine.clock.drive(node.stop())
  })

  it('a clean shutdown fences the broker and leaves no timers. The next start finds the marker with its epoch', async () => {
    const machine = new SimMachine(2)
    const node = await machine.clock.drive(machine.start())
    await machine.clock.drive(createTopics(node.broker, [{ name: 't', partitions: 3 }]))
    const epoch = node.broker.brokerEpoch
    const [first, second] = [node.stop(), node.stop()]
    expect(first).toBe(second)
    await machine.clock.drive(first)
    expect(node.notReady()).toBe('stopping')
    expect(JSON.parse(machine.disk.peek('/kafka/.kafka_cleanshutdown')!.toString())).toMatchObject({
      brokerEpoch: epoch,
    })
    expect(machine.clock.pendingTimers).toBe(0)

    const again = await machine.clock.drive(machine.start())
    expect(brokerOf(again)).toMatchObject({ fenced: false })
    expect(brokerOf(again).epoch).toBeGreaterThan(epoch)
    expect(machine.disk.peek('/kafka/.kafka_cleanshutdown')).toBe(null)
    const { partitions } = again.broker.metadata.image.topics.topic('t')!
    for (const partition of partitions.values()) {
      expect(partition).toMatchObject({ leader: 1, isr: [1], leaderRecoveryState: 0, elr: [] })
    }
    await machine.clock.drive(again.stop())
  })

  it('keeps its session while it is idle', async () => {
    const machine = new SimMachine(3)
    const node = await machine.clock.drive(machine.start())
    await machine.clock.runFor(60_000)
    expect(brokerOf(node)).toMatchObject({ fenced: false, epoch: node.broker.brokerEpoch })
    await machine.clock.drive(node.stop())
  })

  it('serves requests again after it was suspended for longer than its session', async () => {
    const machine = new SimMachine(13)
    const node = await machine.clock.drive(machine.start())
    await machine.clock.drive(createTopics(node.broker, [{ name: 't' }]))
    const { epoch } = brokerOf(node)
    machine.pause()
    await machine.clock.runFor(3_600_000)
    machine.resume()
    await machine.clock.runFor(5000)
    expect(brokerOf(node)).toMatchObject({ fenced: false, epoch })
    expect(node.notReady()).toBe(null)
    const peer = await machine.clock.drive(machine.connect())
    expect(await machine.clock.drive(produce(peer, 't', ['a'], machine.clock.now()))).toBe(0)
    await machine.clock.drive(node.stop())
  })

  it('a second broker with the same id is rejected while the first one runs', async () => {
    const machine = new SimMachine(14)
    const node = await machine.clock.drive(machine.start())
    const { broker } = node
    const other = new BrokerLifecycle({
      broker,
      random: machine.random.fork('twin'),
      listeners: [],
      logDirs: [...broker.metadata.image.cluster.broker(1)!.directories],
      previousBrokerEpoch: -1,
      offlineLogDirs: () => [],
      cordonedLogDirs: () => [],
      isQuorumLost: () => Promise.resolve(false),
    })
    await expect(machine.clock.drive(other.start())).rejects.toThrow(RegistrationError)
    expect(brokerOf(node)).toMatchObject({ fenced: false })
    await machine.clock.drive(node.stop())
  })

  it('has all acknowledged records after a kill, and reports that its partitions have recovered', async () => {
    const machine = new SimMachine(4)
    const node = await machine.clock.drive(machine.start())
    await machine.clock.drive(createTopics(node.broker, [{ name: 't', partitions: 2 }]))
    const peer = await machine.clock.drive(machine.connect())
    for (const value of ['a', 'b', 'c']) await machine.clock.drive(produce(peer, 't', [value], machine.clock.now()))
    machine.kill()
    const again = await machine.clock.drive(machine.start())
    const peer2 = await machine.clock.drive(machine.connect())
    expect(await machine.clock.drive(fetchValues(peer2, 't'))).toEqual(['a', 'b', 'c'])
    await machine.clock.runFor(100)
    for (const partition of again.broker.metadata.image.topics.topic('t')!.partitions.values()) {
      expect(partition).toMatchObject({ leader: 1, isr: [1], leaderRecoveryState: 0 })
    }
    await machine.clock.drive(again.stop())
  })

  it.each([5, 6, 7])(
    'loses no acknowledged record at a power cut with the durability fsync (seed %i)',
    async (seed) => {
      const machine = new SimMachine(seed)
      const node = await machine.clock.drive(machine.start())
      await machine.clock.drive(createTopics(node.broker, [{ name: 't' }]))
      const acknowledged: string[] = []
      for (let round = 0; round < 3; round++) {
        const peer = await machine.clock.drive(machine.connect())
        const loop = (async (): Promise<void> => {
          for (let n = 0; ; n++) {
            await produce(peer, 't', [`${round}-${n}`], machine.clock.now())
            acknowledged.push(`${round}-${n}`)
          }
        })()
        loop.catch(() => {})
        await machine.clock.runFor(40 + round * 7)
        machine.powerCut()
        await machine.clock.drive(machine.start())
      }
      const peer = await machine.clock.drive(machine.connect())
      const values = await machine.clock.drive(fetchValues(peer, 't'))
      expect(acknowledged.length).toBeGreaterThan(10)
      // Unacknowledged records may be missing. All acknowledged ones must be there, in order.
      expect(values.filter((value) => acknowledged.includes(value))).toEqual(acknowledged)
    },
  )

  it('is deterministic for a given seed', async () => {
    const hashes: string[] = []
    for (let run = 0; run < 2; run++) {
      const machine = new SimMachine(8)
      const node = await machine.clock.drive(machine.start())
      await machine.clock.drive(createTopics(node.broker, [{ name: 't' }]))
      const peer = await machine.clock.drive(machine.connect())
      await machine.clock.drive(produce(peer, 't', ['a', 'b'], machine.clock.now()))
      machine.powerCut()
      const again = await machine.clock.drive(machine.start())
      await machine.clock.drive(again.stop())
      hashes.push(`${machine.trace.events} ${machine.trace.hash()}`)
    }
    expect(hashes[0]).toBe(hashes[1])
    expect(hashes[0]).toMatch(/^\d{3,} /)
  })

  it('can stop under load. Every request is answered, or its connection is closed', async () => {
    const machine = new SimMachine(9)
    const node = await machine.clock.drive(machine.start())
    await machine.clock.drive(createTopics(node.broker, [{ name: 't' }]))
    const acknowledged: string[] = []
    const ends: Promise<unknown>[] = []
    for (let client = 0; client < 5; client++) {
      const peer = await machine.clock.drive(machine.connect())
      const loop = (async (): Promise<void> => {
        for (let n = 0; ; n++) {
          await produce(peer, 't', [`${client}-${n}`], machine.clock.now())
          acknowledged.push(`${client}-${n}`)
        }
      })()
      ends.push(loop.catch((error: unknown) => error))
    }
    const waiting = await machine.clock.drive(machine.connect())
    ends.push(fetchValues(waiting, 't', 1_000_000).catch((error: unknown) => error))
    await machine.clock.runFor(50)
    await machine.clock.drive(node.stop())
    await machine.clock.drive(Promise.all(ends))
    expect(machine.clock.pendingTimers).toBe(0)
    const again = await machine.clock.drive(machine.start())
    const peer = await machine.clock.drive(machine.connect())
    const values = new Set(await machine.clock.drive(fetchValues(peer, 't')))
    expect(acknowledged.length).toBeGreaterThan(20)
    expect(acknowledged.filter((value) => !values.has(value))).toEqual([])
    await machine.clock.drive(again.stop())
  })

  it('distributes replicas among its directories, and reports the directories to the controller', async () => {
    const machine = new SimMachine(11)
    const config = { 'log.dirs': '/disk1/kafka,/disk2/kafka' }
    const node = await machine.clock.drive(machine.start(config))
    await machine.clock.drive(createTopics(node.broker, [{ name: 't', partitions: 4 }]))
    await machine.clock.runFor(100)
    const { directories } = node.broker.metadata.image.cluster.broker(1)!
    expect(directories).toHaveLength(2)
    const assigned = [...node.broker.metadata.image.topics.topic('t')!.partitions.values()].map(
      (one) => one.directories[0],
    )
    expect(assigned.map((id) => directories.indexOf(id!)).sort((a, b) => a - b)).toEqual([0, 0, 1, 1])
    await machine.clock.drive(node.stop())
    expect(machine.clock.pendingTimers).toBe(0)
  })

  it('stops if it loses its metadata log, and reports that once', async () => {
    const machine = new SimMachine(12)
    const fatal: Error[] = []
    const node = await machine.clock.drive(machine.start({}, { onFatal: (error) => fatal.push(error) }))
    machine.disk.faults.add({ path: /__cluster_metadata/, operation: 'write', code: 'EIO' })
    await machine.clock.runFor(5000)
    expect(fatal).toHaveLength(1)
    expect(node.notReady()).not.toBe(null)
    await machine.clock.drive(node.stop())
    expect(machine.clock.pendingTimers).toBe(0)
  })

  it('if the controller fails, continues with a new one, which loads the metadata log', async () => {
    const machine = new SimMachine(13)
    const fatal: Error[] = []
    const node = await machine.clock.drive(machine.start({}, { onFatal: (error) => fatal.push(error) }))
    await machine.clock.drive(createTopics(node.broker, [{ name: 'before' }]))
    const replay = vi.spyOn(ControllerShard.prototype, 'replay').mockImplementation(() => {
      throw new Error('a bug')
    })
    const waiting = createTopics(node.broker, [{ name: 'waiting' }])
    await machine.clock.runFor(10)
    replay.mockRestore()
    // No controller is active now, but the broker still answers requests.
    const peer = await machine.clock.drive(machine.connect())
    await machine.clock.drive(produce(peer, 'before', ['a'], machine.clock.now()))
    // The request waits for the next controller.
    await machine.clock.drive(waiting)
    await machine.clock.drive(createTopics(node.broker, [{ name: 'after' }]))
    const { topics } = node.broker.metadata.image
    expect(['before', 'waiting', 'after'].filter((name) => topics.topic(name) === undefined)).toEqual([])
    expect([node.notReady(), fatal]).toEqual([null, []])
    const quorumState = machine.disk.peek('/kafka/__cluster_metadata-0/quorum-state')!.toString()
    expect((JSON.parse(quorumState) as { leaderEpoch: number }).leaderEpoch).toBeGreaterThan(1)
    await machine.clock.drive(node.stop())
    expect(machine.clock.pendingTimers).toBe(0)
  })

  it('writes a snapshot of the metadata when one is due, and starts from it', async () => {
    const machine = new SimMachine(10)
    const config = { 'metadata.log.max.snapshot.interval.ms': '1000' }
    const node = await machine.clock.drive(machine.start(config))
    await machine.clock.drive(createTopics(node.broker, [{ name: 'kept', partitions: 4 }]))
    await machine.clock.runFor(5000)
    const snapshots = machine.disk
      .paths()
      .filter((path) => /__cluster_metadata-0\/0*[1-9]\d*-\d+\.checkpoint$/.test(path))
    expect(snapshots.length).toBeGreaterThan(0)
    await machine.clock.drive(node.stop())
    const again = await machine.clock.drive(machine.start(config))
    expect(again.broker.metadata.image.topics.topic('kept')!.partitions.size).toBe(4)
    await machine.clock.drive(again.stop())
  })
})
