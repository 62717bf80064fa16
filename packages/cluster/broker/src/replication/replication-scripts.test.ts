/**
 * Sequences of failures that made Apache Kafka lose records or left different logs, before the proposal in the title
 * changed it. Each script also runs with the old behavior, to prove that it finds it.
 */
import { PartitionControl } from '@ottla/controller/simulation'
import { PartitionLog } from '@ottla/log'
import {
  AlterPartitionReassignmentsRequestType,
  createAlterPartitionReassignmentsRequest,
  createAlterPartitionReassignmentsRequestReassignablePartition,
  createAlterPartitionReassignmentsRequestReassignableTopic,
  createElectLeadersRequest,
  createElectLeadersRequestTopicPartitions,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  ElectLeadersRequestType,
  ErrorCode,
  ListOffsetsRequestType,
} from '@ottla/protocol'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'
import { FollowerRole } from './follower-role.ts'
import { LeaderRole } from './leader-role.ts'
import { Partition } from './partition.ts'

const QUICK = {
  'replica.lag.time.max.ms': '2000',
  'replica.fetch.wait.max.ms': '500',
  'broker.session.timeout.ms': '3000',
  'broker.heartbeat.interval.ms': '500',
}
const TOPIC = 'orders'
const LATEST = -1n
const ACKS_LEADER = 1

interface Script {
  readonly title: string
  /** Throws if the cluster does something wrong. */
  readonly run: () => Promise<void>
  /** Brings back the old behavior. */
  readonly old: () => void
}

const restorers: (() => void)[] = []

/** Replaces a method until the end of the test. */
function change<T extends object, K extends keyof T>(target: T, name: K, changed: (sound: T[K]) => T[K]): void {
  const sound = target[name]
  target[name] = changed(sound)
  restorers.push(() => {
    target[name] = sound
  })
}

async function untilLeads(cluster: TestCluster, id: number): Promise<void> {
  await cluster.until(`broker ${id} leads`, () => cluster.partition(id, TOPIC).isLeader)
}

async function untilInSync(cluster: TestCluster, replicas: number): Promise<void> {
  await cluster.until('all replicas are in sync', () => cluster.registration(TOPIC).isr.length === replicas)
}

/**
 * Broker 1 led at first, and broker 2 leads now. Each has written a record at offset 1 that the other one lacks.
 * Returns the function that lets them copy records again.
 */
async function differentTails(cluster: TestCluster): Promise<() => void> {
  await cluster.createTopic(TOPIC, [2, 1])
  cluster.kill(2)
  await untilLeads(cluster, 1)
  await cluster.startBroker(2)
  await untilInSync(cluster, 2)
  expect(await cluster.produced(1, TOPIC, 'a')).toBe(0)
  const heal = cluster.stopReplication()
  expect(await cluster.produced(1, TOPIC, 'b', { acks: 1 })).toBe(0)
  const partitions = createElectLeadersRequestTopicPartitions({ topic: TOPIC, partitions: [0] })
  await cluster.ask(1, ElectLeadersRequestType, createElectLeadersRequest({ topicPartitions: [partitions] }))
  await untilLeads(cluster, 2)
  expect(await cluster.produced(2, TOPIC, 'c', { acks: 1 })).toBe(0)
  return heal
}

const SCRIPTS: readonly Script[] = [
  {
    title: 'KIP-101: a new follower keeps committed records above its high watermark',
    run: async () => {
      const cluster = await TestCluster.start(3, QUICK)
      await cluster.createTopic(TOPIC, [1, 2, 3])
      expect(await cluster.produced(1, TOPIC, 'a', { timeoutMs: 5000 })).toBe(0)
      cluster.kill(1)
      cluster.stopReplication()
      await untilLeads(cluster, 2)
      cluster.kill(2)
      await untilLeads(cluster, 3)
      expect(cluster.log(3, TOPIC).endOffset).toBe(1)
    },
    old: () => {
      change(
        Partition.prototype,
        'becomeFollower',
        (becomeFollower) =>
          function (this: Partition, registration) {
            becomeFollower.call(this, registration)
            void this.followerRole?.truncateTo(this.highWatermark)
          },
      )
    },
  },
  {
    title: 'KIP-279: logs become equal after two elections in a row',
    run: async () => {
      const cluster = await TestCluster.start(2, QUICK)
      const heal = await differentTails(cluster)
      cluster.kill(2)
      await untilLeads(cluster, 1)
      expect(await cluster.produced(1, TOPIC, 'd', { acks: 1 })).toBe(0)
      heal()
      await cluster.startBroker(2)
      await untilInSync(cluster, 2)
      expect((await cluster.bytes(2, TOPIC)).equals(await cluster.bytes(1, TOPIC))).toBe(true)
    },
    old: () => {
      change(
        PartitionLog.prototype,
        'endOffsetForEpoch',
        (endOffsetForEpoch) =>
          function (this: PartitionLog, epoch) {
            return { ...endOffsetForEpoch.call(this, epoch), epoch }
          },
      )
    },
  },
  {
    title: 'KIP-320: a follower does not count before it knows the leader epoch',
    run: async () => {
      const cluster = await TestCluster.start(3, QUICK)
      await cluster.createTopic(TOPIC, [1, 2, 3])
      expect(await cluster.produced(1, TOPIC, 'a', { timeoutMs: 5000 })).toBe(0)
      cluster.holdMetadata(3)
      // Without broker 2, broker 1 leads in a new epoch.
      const partition = { partitionIndex: 0, replicas: [1, 3] }
      const partitions = [createAlterPartitionReassignmentsRequestReassignablePartition(partition)]
      const topics = [createAlterPartitionReassignmentsRequestReassignableTopic({ name: TOPIC, partitions })]
      const request = createAlterPartitionReassignmentsRequest({ topics })
      await cluster.ask(1, AlterPartitionReassignmentsRequestType, request)
      expect(cluster.registration(TOPIC)).toMatchObject({ leader: 1, leaderEpoch: 1, isr: [1, 3] })
      expect(await cluster.produced(1, TOPIC, 'b')).toBe(ErrorCode.REQUEST_TIMED_OUT)
    },
    old: () => {
      change(
        Partition.prototype,
        'checkReplica',
        (checkReplica) =>
          function (this: Partition) {
            return checkReplica.call(this, -1)
          },
      )
    },
  },
  {
    title: 'KAFKA-14704: a follower removes wrong records before it raises its high watermark',
    run: async () => {
      const shown: number[] = []
      change(
        PartitionLog.prototype,
        'truncateTo',
        (truncateTo) =>
          function (this: PartitionLog, offset) {
            shown.push(this.highWatermark - offset)
            return truncateTo.call(this, offset)
          },
      )
      const cluster = await TestCluster.start(2, QUICK)
      const heal = await differentTails(cluster)
      heal()
      await cluster.until('the logs are equal', () => cluster.log(1, TOPIC).highWatermark === 2)
      expect(Math.max(...shown)).toBeLessThanOrEqual(0)
    },
    old: () => {
      change(
        FollowerRole.prototype,
        'divergenceOffset',
        (divergenceOffset) =>
          function (this: FollowerRole, diverging) {
            this.append(Buffer.alloc(0), diverging.epoch, Infinity)
            return divergenceOffset.call(this, diverging)
          },
      )
    },
  },
  {
    title: 'KIP-966: a leader that was alone and lost records does not lead again while others have them',
    run: async () => {
      const cluster = await TestCluster.start(3, QUICK)
      await cluster.createTopic(TOPIC, [1, 2, 3], { 'min.insync.replicas': '2' })
      cluster.losesWrites(1, true)
      expect(await cluster.produced(1, TOPIC, 'a', { timeoutMs: 5000 })).toBe(0)
      for (const id of [2, 3]) await cluster.stopBroker(id)
      expect(cluster.registration(TOPIC)).toMatchObject({ leader: 1, isr: [1] })
      cluster.kill(1, { powerCut: true })
      cluster.losesWrites(1, false)
      // Broker 2 left while two replicas were still in sync, so it may lack records. Broker 3 left last.
      for (const id of [1, 2]) await cluster.startBroker(id)
      expect(cluster.registration(TOPIC)).toMatchObject({ leader: -1, isr: [], elr: [3] })
      await cluster.startBroker(3)
      await untilLeads(cluster, 3)
      expect((await cluster.bytes(3, TOPIC)).includes('a')).toBe(true)
    },
    old: () => {
      change(
        PartitionControl.prototype,
        'changesWithBrokers',
        (changesWithBrokers) =>
          function (this: PartitionControl, { unclean, ...change }) {
            return unclean === undefined ? changesWithBrokers.call(this, change) : []
          },
      )
    },
  },
  {
    title: 'KIP-207: a new leader does not answer ListOffsets with an old high watermark',
    run: async () => {
      const cluster = await TestCluster.start(3, QUICK)
      await cluster.createTopic(TOPIC, [1, 2, 3])
      expect(await cluster.produced(1, TOPIC, 'a', { timeoutMs: 5000 })).toBe(0)
      cluster.kill(1)
      cluster.stopReplication()
      await untilLeads(cluster, 2)
      const partitions = [createListOffsetsRequestListOffsetsPartition({ partitionIndex: 0, timestamp: LATEST })]
      const topics = [createListOffsetsRequestListOffsetsTopic({ name: TOPIC, partitions })]
      const response = await cluster.ask(2, ListOffsetsRequestType, createListOffsetsRequest({ replicaId: -1, topics }))
      expect(response.topics[0]!.partitions[0]!.errorCode).toBe(ErrorCode.OFFSET_NOT_AVAILABLE)
    },
    old: () => void vi.spyOn(Partition.prototype, 'epochStartOffset', 'get').mockReturnValue(0),
  },
  {
    title: 'a leader refuses acks=all before the append if the ISR is too small',
    run: async () => {
      const cluster = await TestCluster.start(2, QUICK)
      await cluster.createTopic(TOPIC, [1, 2], { 'min.insync.replicas': '2' })
      cluster.kill(2)
      await untilInSync(cluster, 1)
      expect(await cluster.produced(1, TOPIC, 'a')).not.toBe(0)
      expect(cluster.log(1, TOPIC).endOffset).toBe(0)
    },
    old: () => {
      change(
        LeaderRole.prototype,
        'append',
        (append) =>
          function (this: LeaderRole, batch, origin, _, held) {
            return append.call(this, batch, origin, ACKS_LEADER, held)
          },
      )
    },
  },
]

afterEach(() => {
  vi.restoreAllMocks()
  for (const restore of restorers.splice(0).reverse()) restore()
})

describe('known failures of replication', () => {
  for (const { title, run, old } of SCRIPTS) {
    it(title, run)
    it(`${title}: the old behavior is found`, async () => {
      old()
      await expect(run()).rejects.toThrow(/expected/)
    })
  }
})
