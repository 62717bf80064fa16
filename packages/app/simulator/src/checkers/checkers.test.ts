/** Each checker gets a correct and a broken history. This proves that it can fail. */
import { describe, expect, it } from 'vitest'
import type { CompactedValue } from '../compaction-op.ts'
import {
  type CommitOp,
  History,
  type Leadership,
  type Op,
  type OpBody,
  type Outcome,
  type PartitionRef,
  type ReadOp,
  type SeenRecord,
} from '../history.ts'
import type { ProbeStep } from '../probe-op.ts'
import type { AcknowledgeType } from '../share-ops.ts'
import type { Fault } from '../swarm.ts'
import { CHECKERS } from './index.ts'

const AT: PartitionRef = { topic: 'orders', topicId: 'orders-id', partition: 0 }

/** Builds a history, one complete operation at a time. */
class Script {
  #nowMs = 0
  #at = AT
  #leadership: Leadership = { leaderEpoch: 0, staleBrokers: [], leader: 'b1', isHighWatermarkCurrent: true }
  #held: Op | null = null
  readonly history: History

  constructor(brokers = 1, replicationFactor = 1) {
    this.history = new History(() => this.#nowMs, null, {
      brokers,
      replicationFactor,
      leadershipOf: () => this.#leadership,
    })
  }

  /** Starts a new leader epoch that `staleBrokers` do not know yet. Clients talk to the broker `b1`. */
  elect(...staleBrokers: string[]): this {
    this.#leadership = { ...this.#leadership, leaderEpoch: this.#leadership.leaderEpoch + 1, staleBrokers }
    return this
  }

  op<B extends OpBody>(body: B, outcome: Outcome = 'ok', error: string | null = null, client = 'c'): this {
    const op = this.history.begin(client, body)
    op.broker = 'b1'
    this.history.end(op as Op, outcome, error)
    return this
  }

  produce(ids: string, baseOffset: number, more: { outcome?: Outcome; error?: string; attempts?: number } = {}): this {
    const { outcome = 'ok', error = null, attempts = 1 } = more
    const records = ids.split(' ').map((id) => ({ id, key: null, value: valueOf(id), headers: [], timestamp: 100 }))
    const produced = {
      topicPartition: this.#at,
      byName: false,
      producer: 'p',
      records,
      acks: -1,
      idempotent: true,
      attempts,
      baseOffset,
    }
    return this.op({ kind: 'produce', ...produced }, outcome, error)
  }

  read(fetchOffset: number, ids: string, more: Partial<ReadOp> & { error?: string } = {}): this {
    const { error = null, ...fields } = more
    const records = ids === '' ? [] : ids.split(' ').map((id, n) => seen(id, fetchOffset + n))
    const body: ReadOp = {
      kind: 'read',
      topicPartition: this.#at,
      fetchOffset,
      byName: false,
      inSession: false,
      isInResponse: true,
      final: false,
      records,
      highWatermark: -1,
      logStartOffset: -1,
      damage: null,
      ...fields,
    }
    return this.op(body, error === null ? 'ok' : 'refused', error)
  }

  topics(leaderEpochs: readonly number[] | null, final = false): this {
    const listedTopics = new Map(leaderEpochs === null ? [] : [[AT.topicId, { topic: AT.topic, leaderEpochs }]])
    return this.op({ kind: 'topics', final, listedTopics })
  }

  deleteRecords(offset: number): this {
    return this.op({ kind: 'delete-records', topicPartition: this.#at, byName: true, offset, lowWatermark: offset })
  }

  /** Deletes the topic and creates another one with the same name. Later operations use the new topic. */
  madeAgain(): this {
    this.#at = { ...AT, topicId: 'another-id' }
    return this.op({ kind: 'create-topic', topic: AT.topic, partitions: 1, topicId: this.#at.topicId })
  }

  partitions(partitions: number): this {
    return this.op({ kind: 'create-partitions', topic: AT.topic, topicId: AT.topicId, partitions })
  }

  retention(): this {
    return this.op({ kind: 'retention', topic: AT.topic, topicId: AT.topicId, retentionMs: 100 })
  }

  join(memberId: string, generation: number, instanceId: string | null = null): this {
    const timeouts = { sessionTimeoutMs: 100, rebalanceTimeoutMs: 100 }
    const told = { assignedId: memberId, leader: 'm', members: [] }
    return this.op({ kind: 'join', group: 'g', memberId: '', instanceId, ...timeouts, generation, ...told })
  }

  /** The member `m` is the leader. `given` is its assignment, for example `m=0,1 n=2`. */
  sync(memberId: string, generation: number, received: string, given: string | null = null): this {
    const shares = given?.split(' ').map((share): [string, string[]] => {
      const [id, partitions] = share.split('=')
      return [id!, partitions!.split(',')]
    })
    const body = { group: 'g', memberId, instanceId: memberId.startsWith('static') ? 'i' : null, generation }
    const sent = shares === undefined ? null : new Map(shares)
    return this.op({ kind: 'sync', ...body, sent, received: received === '' ? [] : received.split(',') })
  }

  heartbeat(memberId: string, generation: number, error: string | null = null): this {
    const body = { kind: 'heartbeat' as const, group: 'g', memberId, instanceId: null, generation }
    return this.op(body, error === null ? 'ok' : 'refused', error)
  }

  leave(memberId: string): this {
    return this.op({ kind: 'leave', group: 'g', memberId, instanceId: null })
  }

  /** Lets time pass. */
  wait(ms: number): this {
    this.#nowMs += ms
    return this
  }

  /** One transaction of the client `c`, with records in the partitions 0 and 1. */
  transaction(number: number, commits: boolean, outcome: Outcome = 'ok'): this {
    return this.op({ kind: 'transaction', number, partitions: [0, 1], commits }, outcome)
  }

  /** A consumer reads these transactions of the client `c` in the partitions 0 and 1. Its group has this offset. */
  ledger(
    first: string,
    second: string,
    offset: number,
    stuck: readonly number[] = [],
    undelivered: readonly string[] = [],
  ): this {
    const read = [first, second].map((names) => names.split(' ').flatMap((name) => (name === '' ? [] : [`c ${name}`])))
    return this.op({ kind: 'ledger', read, offsets: new Map([['c', offset]]), stuck, undelivered })
  }

  /** One key of a compacted topic: the possible last values, and those that a consumer reads. */
  changesAccess(outcome: Outcome = 'ok'): this {
    return this.op({ kind: 'access-change', user: 'anna' }, outcome)
  }

  accesses(outcome: Outcome, { hadAccess = true, isFinal = false } = {}): this {
    return this.op({ kind: 'access', user: 'anna', hadAccess, isFinal }, outcome)
  }

  compacted(last: readonly CompactedValue[], read: readonly CompactedValue[]): this {
    return this.op({ kind: 'compacted', last: new Map([['k', last]]), read: new Map([['k', read]]) })
  }

  /** The worker gets records of partition 0: offset and delivery count of each. The value of a record is its offset. */
  delivers(worker: string, ...records: readonly (readonly [offset: number, count: number])[]): this {
    const deliveries = records.map(([offset, count]) => ({ offset, count, value: String(offset) }))
    return this.op({ kind: 'deliver', topicPartition: AT, byName: false, deliveries }, 'ok', null, worker)
  }

  judges(worker: string, offset: number, verdict: AcknowledgeType): this {
    const verdicts = new Map([[offset, verdict]])
    return this.op({ kind: 'acknowledge', topicPartition: AT, byName: false, verdicts }, 'ok', null, worker)
  }

  /** All work should be done. These records were sent. */
  work(...sent: readonly string[]): this {
    return this.op({ kind: 'work', sent: new Set(sent), attempted: new Set(sent) })
  }

  /** A member of the group `g` with the consumer protocol sends a heartbeat. */
  beats(memberId: string, epoch: number, assignedEpoch: number, error: string | null = null): this {
    const body = { kind: 'consumer-heartbeat' as const, group: 'g', memberId, epoch, assignedEpoch }
    return this.op(body, error === null ? 'ok' : 'refused', error)
  }

  /** The member gets partition 0. */
  takes(memberId: string, epoch = 1): this {
    const body = { group: 'g', memberId, epoch, partition: `${AT.topicId}/0`, untilMs: this.#nowMs + 100 }
    this.#held = this.history.begin('c', { kind: 'hold', ...body })
    return this
  }

  /** The member gets partition 0 from a heartbeat whose response takes `ms`. `meanwhile` runs before it arrives. */
  takesAfter(ms: number, memberId: string, epoch: number, meanwhile: (script: this) => void): this {
    const op = this.history.begin('c', {
      kind: 'consumer-heartbeat',
      group: 'g',
      memberId,
      epoch,
      assignedEpoch: epoch,
    })
    meanwhile(this.wait(ms))
    this.history.end(op, 'ok')
    return this.takes(memberId, epoch)
  }

  /** The member that got partition 0 last gives it up. */
  givesUp(): this {
    this.history.end(this.#held!, 'ok')
    return this
  }

  /** Each text has a step, its number, and perhaps an error. */
  probes(...texts: readonly string[]): this {
    for (const text of texts) {
      const [step, number, error = null] = text.split(' ')
      const body = { kind: 'probe', step: step as ProbeStep, subject: 'g', number: Number(number) } as const
      this.op(body, error === null ? 'ok' : 'refused', error)
    }
    return this
  }

  moves(sent: string, moved: string): this {
    const records = new Set(sent.split(' '))
    return this.op({ kind: 'moves', sent: records, attempted: records, moved: moved.split(' ') })
  }

  settled(missing: readonly string[]): this {
    return this.op({ kind: 'settled', group: 'g', expected: ['0'], missing }, missing.length === 0 ? 'ok' : 'refused')
  }

  fault(fault: Fault): this {
    return this.op({ kind: 'fault', fault, nodes: [1] })
  }

  commit(offset: number, outcome: Outcome = 'ok', more: Partial<CommitOp> = {}): this {
    const named = { topicPartition: this.#at, byName: false, group: 'g', generation: -1, memberId: '', offset }
    return this.op({ kind: 'commit', ...named, ...more }, outcome)
  }

  committed(offset: number, byName = false): this {
    return this.op({ kind: 'committed', topicPartition: this.#at, byName, group: 'g', offset })
  }

  found(offsetSpec: number | 'latest', offset: number, timestamp: number): this {
    return this.op({
      kind: 'offsets',
      topicPartition: this.#at,
      byName: true,
      offsetSpec,
      offset,
      timestamp,
      leaderEpoch: 0,
    })
  }

  created(): this {
    return this.op({ kind: 'create-topic', topic: AT.topic, partitions: 1, topicId: AT.topicId })
  }

  deleted(): this {
    return this.op({ kind: 'delete-topic', topic: AT.topic, topicId: AT.topicId })
  }

  producerId(producer: string, producerId: number): this {
    return this.op({ kind: 'producer-id', producer, producerId, producerEpoch: 0 })
  }
}

function valueOf(id: string): Buffer {
  return Buffer.from(`${id} value`)
}

function seen(id: string, offset: number, timestamp = 100, leaderEpoch = 0): SeenRecord {
  return { offset, key: null, value: valueOf(id), headers: [], timestamp, logAppendTime: false, leaderEpoch }
}

const replicated = (): Script => new Script(3, 3)
const run = (): Script => new Script()
/** Reads everything one last time, like at the end of a run. */
const end = (script: Script, ids: string): Script => script.read(0, ids, { final: true }).topics([0], true)

const OUT_OF_ORDER = { outcome: 'unknown', error: 'OUT_OF_ORDER_SEQUENCE_NUMBER', attempts: 2 } as const

interface Case {
  readonly invariant: string
  readonly breach: string
  readonly sound: Script
  readonly broken: Script
}

const CASES: readonly Case[] = [
  {
    invariant: 'acknowledged-is-durable',
    breach: 'an acknowledged record is lost',
    sound: end(run().produce('a b', 0), 'a b'),
    broken: end(run().produce('a b', 0), 'a'),
  },
  {
    invariant: 'acknowledged-is-durable',
    breach: 'a record is lost that retention did not delete',
    sound: run().retention().produce('a b', 0).read(1, 'b', { final: true }).topics([0], true),
    broken: run().retention().produce('a b c', 0).read(1, 'b', { final: true }).topics([0], true),
  },
  {
    invariant: 'acknowledged-is-durable',
    breach: 'another record is at the acknowledged offset',
    sound: end(run().produce('a', 0).produce('b', 1), 'a b'),
    broken: end(run().produce('a', 0).produce('b', 1), 'b a'),
  },
  {
    invariant: 'records-are-what-was-sent',
    breach: 'an offset shows another record later',
    sound: run().produce('a', 0).produce('b', 1).read(0, 'a b').read(0, 'a b'),
    broken: run().produce('a', 0).produce('b', 1).read(0, 'a').read(0, 'b'),
  },
  {
    invariant: 'records-are-what-was-sent',
    breach: 'nobody sent the record',
    sound: run().produce('a', 0).read(0, 'a'),
    broken: run().produce('a', 0).read(0, 'x'),
  },
  {
    invariant: 'records-are-what-was-sent',
    breach: 'a refused record is in the log',
    sound: run().produce('a', -1, { outcome: 'unknown' }).read(0, 'a'),
    broken: run().produce('a', -1, { outcome: 'refused' }).read(0, 'a'),
  },
  {
    invariant: 'records-are-what-was-sent',
    breach: 'the bytes are damaged',
    sound: run().read(0, ''),
    broken: run().read(0, '', { damage: 'checksum' }),
  },
  {
    invariant: 'records-are-what-was-sent',
    breach: 'a record has another timestamp',
    sound: run()
      .produce('a', 0)
      .read(0, '', { records: [{ ...seen('a', 0, 7), logAppendTime: true }] }),
    broken: run()
      .produce('a', 0)
      .read(0, '', { records: [seen('a', 0, 7)] }),
  },
  {
    invariant: 'records-are-what-was-sent',
    breach: 'a record has lost its headers',
    sound: run().produce('a', 0).read(0, 'a'),
    broken: run()
      .produce('a', 0)
      .read(0, '', { records: [{ ...seen('a', 0), headers: [{ key: 'k', value: null }] }] }),
  },
  {
    invariant: 'records-are-what-was-sent',
    breach: 'a record of a deleted topic is in a new topic with the same name',
    sound: run().created().produce('a', 0).deleted().madeAgain().produce('b', 0).read(0, 'b'),
    broken: run().created().produce('a', 0).deleted().madeAgain().read(0, 'a'),
  },
  {
    invariant: 'no-duplicates-for-idempotent',
    breach: 'a repeated batch is in the log twice',
    sound: run().produce('a', 0, { attempts: 2 }).read(0, 'a').read(0, 'a'),
    broken: run().produce('a', 0, { attempts: 2 }).read(0, 'a a'),
  },
  {
    invariant: 'offsets-monotonic-and-dense',
    breach: 'a reading has a gap',
    sound: run().read(3, '', { records: [seen('a', 3), seen('b', 4)] }),
    broken: run().read(3, '', { records: [seen('a', 3), seen('b', 5)] }),
  },
  {
    invariant: 'offsets-monotonic-and-dense',
    breach: 'two batches are acknowledged at the same offset',
    sound: run().produce('a b', 0).produce('c', 2),
    broken: run().produce('a b', 0).produce('c', 1),
  },
  {
    invariant: 'offsets-monotonic-and-dense',
    breach: 'a later batch is before an earlier one',
    sound: run().produce('a', 4).produce('b', 7),
    broken: run().produce('a', 7).produce('b', 4),
  },
  {
    invariant: 'G1',
    breach: 'an acknowledged commit is lost',
    sound: run().committed(-1).commit(5).commit(9, 'unknown').committed(5).committed(9),
    broken: run().commit(5).committed(-1),
  },
  {
    invariant: 'G1',
    breach: 'an older commit comes back',
    sound: run().commit(5).commit(9).committed(9),
    broken: run().commit(5).commit(9).committed(5),
  },
  {
    invariant: 'G1',
    breach: 'a commit of an old generation takes effect',
    sound: run().commit(5, 'unknown', { generation: 1 }).commit(9, 'ok', { generation: 2 }).committed(9),
    broken: run().commit(5, 'unknown', { generation: 1 }).commit(9, 'ok', { generation: 2 }).committed(5),
  },
  {
    invariant: 'G1',
    breach: 'an offset of a deleted topic is returned for a new topic with the same name',
    sound: run().created().commit(5).deleted().madeAgain().committed(-1),
    broken: run().created().commit(5).deleted().madeAgain().committed(5),
  },
  {
    invariant: 'G1',
    breach: 'an offset of a deleted topic is not deleted in time',
    sound: run().created().commit(5).deleted().madeAgain().committed(5, true),
    broken: run().created().commit(5).deleted().madeAgain().wait(10_000).committed(5, true),
  },
  {
    invariant: 'watermark-never-goes-back',
    breach: 'the end is lower than it was before',
    sound: run().read(0, '', { highWatermark: 5 }).read(0, '', { highWatermark: 5 }),
    broken: run().read(0, '', { highWatermark: 5 }).read(0, '', { highWatermark: 4 }),
  },
  {
    invariant: 'watermark-never-goes-back',
    breach: 'the end is lower than an acknowledged offset',
    sound: run().produce('a b', 4).read(0, '', { highWatermark: 6 }),
    broken: run().produce('a b', 4).read(0, '', { highWatermark: 5 }),
  },
  {
    invariant: 'watermark-never-goes-back',
    breach: 'a position is out of range although nobody deleted records',
    sound: run().deleteRecords(5).read(4, '', { error: 'OFFSET_OUT_OF_RANGE' }),
    broken: run().deleteRecords(4).read(4, '', { error: 'OFFSET_OUT_OF_RANGE' }),
  },
  {
    invariant: 'watermark-never-goes-back',
    breach: 'a position is out of range, and no slow broker took it from an older topic with the same name',
    sound: new Script(3).created().deleted().madeAgain().found(0, 4, 0).read(4, '', { error: 'OFFSET_OUT_OF_RANGE' }),
    broken: new Script(3).created().deleted().madeAgain().read(4, '', { error: 'OFFSET_OUT_OF_RANGE' }),
  },
  {
    invariant: 'log-start-never-goes-back',
    breach: 'deleted records come back',
    sound: run().deleteRecords(5).fault('power-cut').read(5, '', { logStartOffset: 5 }),
    broken: run().deleteRecords(5).fault('power-cut').read(5, '', { logStartOffset: 0 }),
  },
  {
    invariant: 'log-start-never-goes-back',
    breach: 'the log start goes back while the node runs',
    sound: run().deleteRecords(5).read(5, '', { logStartOffset: 5 }).read(5, '', { logStartOffset: 5 }),
    broken: run()
      .op({ kind: 'delete-records', topicPartition: AT, byName: true, offset: 5, lowWatermark: -1 }, 'unknown')
      .read(5, '', { logStartOffset: 5 })
      .read(5, '', { logStartOffset: 0 }),
  },
  {
    invariant: 'log-start-never-goes-back',
    breach: 'records disappear that nobody deleted',
    sound: run().deleteRecords(5).read(5, '', { logStartOffset: 5 }),
    broken: run().deleteRecords(5).read(5, '', { logStartOffset: 6 }),
  },
  {
    invariant: 'topics-acknowledged-exist',
    breach: 'a topic disappears',
    sound: run().topics(null).created().topics([0]),
    broken: run().created().topics(null),
  },
  {
    invariant: 'topics-acknowledged-exist',
    breach: 'a partition disappears',
    sound: run().created().topics([3]),
    broken: run().created().topics([]),
  },
  {
    invariant: 'topics-acknowledged-exist',
    breach: 'a partition that was added disappears',
    sound: run().created().partitions(2).topics([3, 3]),
    broken: run().created().partitions(2).topics([3]),
  },
  {
    invariant: 'topics-acknowledged-exist',
    breach: 'there are more partitions than requested',
    sound: run().created().partitions(2).topics([3, 3]),
    broken: run().created().topics([3, 3]),
  },
  {
    invariant: 'topics-acknowledged-exist',
    breach: 'a deleted topic comes back',
    sound: run().created().deleted().topics(null),
    broken: run().created().deleted().topics([0]),
  },
  {
    invariant: 'leader-epoch-never-goes-back',
    breach: 'clients get an older leader epoch',
    sound: run().topics([3]).topics([4]),
    broken: run().topics([4]).topics([3]),
  },
  {
    invariant: 'leader-epoch-never-goes-back',
    breach: 'records of an older leader follow those of a newer one',
    sound: run().read(0, '', { final: true, records: [seen('a', 0, 1, 1), seen('b', 1, 1, 2)] }),
    broken: run().read(0, '', { final: true, records: [seen('a', 0, 1, 2), seen('b', 1, 1, 1)] }),
  },
  {
    invariant: 'times-are-found',
    breach: 'a search by time misses an earlier record',
    sound: run()
      .read(0, '', { records: [seen('a', 0, 10), seen('b', 1, 20)] })
      .found(15, 1, 20),
    broken: run()
      .read(0, '', { records: [seen('a', 0, 17), seen('b', 1, 20)] })
      .found(15, 1, 20),
  },
  {
    invariant: 'times-are-found',
    breach: 'a search by time finds nothing although there is a record',
    sound: run()
      .read(0, '', { records: [seen('a', 0, 10)] })
      .found(15, -1, -1),
    broken: run()
      .read(0, '', { records: [seen('a', 0, 15)] })
      .found(15, -1, -1),
  },
  {
    invariant: 'times-are-found',
    breach: 'a search by time finds nothing, and no deleted record explains it',
    sound: run()
      .read(0, '', { records: [seen('a', 0, 20), seen('b', 1, 30)] })
      .deleteRecords(1)
      .found(15, -1, -1),
    broken: run()
      .read(0, '', { records: [seen('a', 0, 10), seen('b', 1, 30)] })
      .deleteRecords(1)
      .found(15, -1, -1),
  },
  {
    invariant: 'producers-are-known',
    breach: 'two producers share an id',
    sound: run().producerId('p', 1).producerId('q', 2),
    broken: run().producerId('p', 1).producerId('q', 1),
  },
  {
    invariant: 'producers-are-known',
    breach: 'the next sequence number is refused',
    sound: run()
      .produce('a', -1, { outcome: 'unknown', error: 'OUT_OF_ORDER_SEQUENCE_NUMBER', attempts: 2 })
      .read(0, 'a'),
    broken: run().produce('a', -1, { outcome: 'refused', error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' }),
  },
  {
    invariant: 'deleted-topics-stay-deleted',
    breach: 'a deleted topic is read by its id',
    sound: run().created().deleted().read(0, '', { error: 'UNKNOWN_TOPIC_ID' }),
    broken: run().created().deleted().read(0, ''),
  },
  {
    invariant: 'deleted-topics-stay-deleted',
    breach: 'a fetch with the id of a deleted topic gets another error',
    sound: run().created().deleted().read(0, '', { error: 'UNKNOWN_TOPIC_OR_PARTITION', inSession: true }),
    broken: run().created().deleted().read(0, '', { error: 'UNKNOWN_TOPIC_OR_PARTITION' }),
  },
  {
    invariant: 'deleted-topics-stay-deleted',
    breach: 'a record for the id of a deleted topic is acknowledged',
    sound: run().created().produce('a', 0).deleted(),
    broken: run().created().deleted().produce('a', 0),
  },
  {
    invariant: 'G3',
    breach: 'two members own one partition',
    sound: run().sync('m', 1, '0', 'm=0 n=1').sync('n', 1, '1'),
    broken: run().sync('m', 1, '0,1', 'm=0,1 n=1').sync('n', 1, '1'),
  },
  {
    invariant: 'G3',
    breach: 'a member owns a partition that the leader did not assign to it',
    sound: run().sync('m', 1, '0', 'm=0 n=1').sync('n', 1, '1'),
    broken: run().sync('m', 1, '0', 'm=0 n=1').sync('n', 1, '2'),
  },
  {
    invariant: 'G3',
    breach: 'a static member that came back owns other partitions',
    sound: run().join('static-1', 1, 'i').sync('m', 1, '0', 'm=0 static-1=1').sync('static-2', 1, '1'),
    broken: run().join('static-1', 1, 'i').sync('m', 1, '0', 'm=0 static-1=1').sync('static-2', 1, '3'),
  },
  {
    invariant: 'G2',
    breach: 'a generation is repeated after a crash',
    sound: run().join('m', 2).fault('crash').join('m', 2).sync('m', 2, '').fault('crash').join('m', 3),
    broken: run().join('m', 2).sync('m', 2, '').fault('crash').join('m', 1),
  },
  {
    invariant: 'G2',
    breach: 'a generation is repeated while the node runs',
    sound: run().join('m', 2).join('n', 2),
    broken: run().join('m', 2).join('n', 1),
  },
  {
    invariant: 'G2',
    breach: 'a heartbeat of an old generation is accepted',
    sound: run().join('m', 1).join('n', 2).heartbeat('m', 1, 'ILLEGAL_GENERATION'),
    broken: run().join('m', 1).join('n', 2).heartbeat('m', 1),
  },
  {
    invariant: 'G2',
    breach: 'a commit of an old generation is accepted',
    sound: run().join('m', 1).join('n', 2).commit(5, 'refused', { generation: 1 }),
    broken: run().join('m', 1).join('n', 2).commit(5, 'ok', { generation: 1 }),
  },
  {
    invariant: 'G8',
    breach: 'a member that sent heartbeats in time is removed',
    sound: run().join('m', 1).heartbeat('m', 1).wait(100).heartbeat('m', 1, 'UNKNOWN_MEMBER_ID'),
    broken: run().join('m', 1).heartbeat('m', 1).wait(99).heartbeat('m', 1, 'UNKNOWN_MEMBER_ID'),
  },
  {
    invariant: 'G8',
    breach: 'a member that did not leave is removed',
    sound: run().join('m', 1).heartbeat('m', 1).leave('m').heartbeat('m', 1, 'UNKNOWN_MEMBER_ID'),
    broken: run().join('m', 1).heartbeat('m', 1).leave('n').heartbeat('m', 1, 'UNKNOWN_MEMBER_ID'),
  },
  {
    invariant: 'groups-come-to-rest',
    breach: 'a partition has no owner at the end',
    sound: run().settled([]),
    broken: run().settled(['0']),
  },
  {
    invariant: 'I9',
    breach: 'a leader shows an end below a record that was read before',
    sound: run().created().read(0, 'a b').found('latest', 2, -1),
    broken: run().created().read(0, 'a b').found('latest', 1, -1),
  },
  {
    invariant: 'I9',
    breach: 'the current leader omits records that it committed for its predecessor',
    sound: replicated().created().elect().read(0, 'a b').elect('b1').found('latest', 1, -1),
    broken: replicated().created().elect().read(0, 'a b').found('latest', 1, -1),
  },
  {
    invariant: 'I9',
    breach: 'a deposed leader omits records that it served itself',
    sound: replicated().created().read(0, 'a b').elect('b1').found('latest', 2, -1),
    broken: replicated().created().read(0, 'a b').elect('b1').found('latest', 1, -1),
  },
  {
    invariant: 'T2',
    breach: 'an aborted transaction is read',
    sound: run().transaction(1, false).ledger('', '', -1),
    broken: run().transaction(1, false).ledger('1', '1', 1),
  },
  {
    invariant: 'T2',
    breach: 'a committed transaction is lost',
    sound: run().transaction(1, true).ledger('1', '1', 1),
    broken: run().transaction(1, true).ledger('', '', -1),
  },
  {
    invariant: 'T3',
    breach: 'only a part of a transaction is read',
    sound: run().transaction(1, true, 'unknown').ledger('', '', -1),
    broken: run().transaction(1, true, 'unknown').ledger('1', '', 1),
  },
  {
    invariant: 'T10',
    breach: 'a transaction stays open',
    sound: run().ledger('', '', -1),
    broken: run().ledger('', '', -1, [1]),
  },
  {
    invariant: 'T11',
    breach: 'a transaction is read twice',
    sound: run().transaction(1, true).ledger('1', '1', 1),
    broken: run().transaction(1, true).ledger('1 1', '1', 1),
  },
  {
    invariant: 'T11',
    breach: 'transactions are read in another order',
    sound: run().transaction(1, true).transaction(2, true).ledger('1 2', '1 2', 2),
    broken: run().transaction(1, true).transaction(2, true).ledger('2 1', '1 2', 2),
  },
  {
    invariant: 'T13',
    breach: 'the offsets of a committed transaction are lost',
    sound: run().transaction(1, true).transaction(2, true).ledger('1 2', '1 2', 2),
    broken: run().transaction(1, true).transaction(2, true).ledger('1 2', '1 2', 1),
  },
  {
    invariant: 'T6',
    breach: 'a decision never reaches its partitions',
    sound: run().ledger('', '', -1),
    broken: run().ledger('', '', -1, [], ['c']),
  },
  {
    invariant: 'access-is-enforced',
    breach: 'a user is admitted before the grant',
    sound: run().changesAccess().accesses('ok', { hadAccess: false }),
    broken: run().accesses('ok', { hadAccess: false }).changesAccess(),
  },
  {
    invariant: 'access-is-enforced',
    breach: 'revoked access returns',
    sound: run().changesAccess().accesses('ok').accesses('refused'),
    broken: run().changesAccess().accesses('refused').accesses('ok'),
  },
  {
    invariant: 'access-is-enforced',
    breach: 'an acknowledged revocation is lost',
    sound: run().changesAccess('unknown').accesses('ok', { isFinal: true }),
    broken: run().changesAccess().accesses('ok', { isFinal: true }),
  },
  {
    invariant: 'L12',
    breach: 'compaction removes the last value of a key',
    sound: run().compacted([3], [1, 3]),
    broken: run().compacted([3], [1]),
  },
  {
    invariant: 'L12',
    breach: 'a deleted key comes back',
    sound: run().compacted([null], [1, null]),
    broken: run().compacted([null], [1]),
  },
  {
    invariant: 'L12',
    breach: 'values have another order',
    sound: run().compacted([3, 4], [1, 3]),
    broken: run().compacted([3, 4], [1, 4, 3]),
  },
  {
    invariant: 'moved-exactly-once',
    breach: 'a record is lost',
    sound: run().moves('1 2', '2 1'),
    broken: run().moves('1 2', '1'),
  },
  {
    invariant: 'moved-exactly-once',
    breach: 'a record is moved twice',
    sound: run().moves('1 2', '2 1'),
    broken: run().moves('1 2', '1 2 1'),
  },
  {
    invariant: 'finished-records-stay-finished',
    breach: 'a finished record is delivered again',
    sound: run().delivers('a', [0, 1]).judges('a', 0, 'release').delivers('b', [0, 2]).judges('b', 0, 'accept'),
    broken: run().delivers('a', [0, 1]).judges('a', 0, 'accept').delivers('b', [0, 2]),
  },
  {
    invariant: 'one-worker-per-record',
    breach: 'a worker finishes a record that another one has',
    sound: run().delivers('a', [0, 1]).delivers('b', [0, 2]).judges('b', 0, 'accept').judges('a', 0, 'accept'),
    broken: run().delivers('a', [0, 1]).delivers('b', [0, 2]).judges('a', 0, 'accept'),
  },
  {
    invariant: 'attempts-are-limited',
    breach: 'a record is delivered too often',
    sound: run().delivers('a', [0, 5]),
    broken: run().delivers('a', [0, 6]),
  },
  {
    invariant: 'all-work-is-done',
    breach: 'a record is never finished',
    sound: run().delivers('a', [0, 1], [1, 5]).judges('a', 0, 'accept').work('0', '1'),
    broken: run().delivers('a', [0, 1], [1, 4]).judges('a', 0, 'accept').work('0', '1'),
  },
  {
    invariant: 'all-work-is-done',
    breach: 'a record comes from nowhere',
    sound: run().delivers('a', [0, 1]).judges('a', 0, 'accept').work('0'),
    broken: run().delivers('a', [0, 1]).judges('a', 0, 'accept').work(),
  },
  {
    invariant: 'G2',
    breach: 'the epoch of a member goes back',
    sound: run().beats('a', 0, 1).beats('a', 1, 2).beats('b', 0, 2),
    broken: run().beats('a', 0, 2).beats('a', 2, 1),
  },
  {
    invariant: 'G2',
    breach: 'a new member gets an old epoch',
    sound: run().beats('a', 0, 2).beats('b', 0, 3).beats('a', 2, 2),
    broken: run().beats('a', 0, 2).beats('b', 0, 1),
  },
  {
    invariant: 'G2',
    breach: 'a member commits an offset for the partition of another one',
    sound: run().takes('a').commit(1, 'ok', { memberId: 'a', generation: 1 }),
    broken: run().takes('a').givesUp().takes('b').commit(1, 'ok', { memberId: 'a', generation: 1 }),
  },
  {
    invariant: 'G2',
    breach: 'a member commits an offset after its assignment has arrived too late',
    sound: run().takes('a', 2).givesUp().takes('b', 1).commit(1, 'ok', { memberId: 'a', generation: 2 }),
    broken: run().takes('a', 2).givesUp().takes('b', 1).commit(1, 'ok', { memberId: 'b', generation: 1 }),
  },
  {
    invariant: 'G4',
    breach: 'two members have the same partition',
    sound: run().takes('a').givesUp().takes('b'),
    broken: run().takes('a').takes('b'),
  },
  {
    invariant: 'G4',
    breach: 'a partition is reassigned before its owner can have timed out',
    sound: run().takesAfter(3_000, 'a', 1, (script) => script.takes('b', 2)),
    broken: run().takesAfter(2_999, 'a', 1, (script) => script.takes('b', 2)),
  },
  {
    invariant: 'G4',
    breach: 'a late response assigns a partition that an earlier owner still has',
    sound: run().takesAfter(3_000, 'a', 2, (script) => script.takes('b', 1).givesUp()),
    broken: run().takesAfter(3_000, 'a', 2, (script) => script.takes('b', 1)),
  },
  {
    invariant: 'G8',
    breach: 'a member is removed without a reason',
    sound: run().beats('a', 0, 1).wait(5_000).beats('a', 1, -1, 'UNKNOWN_MEMBER_ID'),
    broken: run().beats('a', 0, 1).wait(100).beats('a', 1, -1, 'UNKNOWN_MEMBER_ID'),
  },
  {
    invariant: 'G7',
    breach: 'the old process of a static member can still commit',
    sound: run().sync('static-1', 1, '0').commit(1, 'ok', { memberId: 'static-1' }).sync('static-2', 1, '0'),
    broken: run().sync('static-1', 1, '0').sync('static-2', 1, '0').commit(1, 'ok', { memberId: 'static-1' }),
  },
  {
    invariant: 'G10',
    breach: 'the offset of an aborted transaction is shown',
    sound: run().probes('commit-offset-in-transaction 1', 'commit 1', 'fetch-offset 1'),
    broken: run().probes('commit-offset-in-transaction 1', 'abort 1', 'fetch-offset 1'),
  },
  {
    invariant: 'G10',
    breach: 'an old offset counts as stable during a transaction',
    sound: run().probes('commit-offset-in-transaction 1', 'fetch-offset -1', 'commit 1'),
    broken: run().probes('commit-offset-in-transaction 1', 'fetch-stable-offset -1', 'commit 1'),
  },
  {
    invariant: 'G11',
    breach: 'the offset of a deleted group comes back',
    sound: run().probes('commit-offset 1', 'delete-group 0', 'commit-offset 2', 'fetch-offset 2'),
    broken: run().probes('commit-offset 1', 'delete-group 0', 'fetch-offset 1'),
  },
  {
    invariant: 'T11',
    breach: 'a running broker does not know a repeated batch',
    sound: run().fault('crash').produce('a', -1, OUT_OF_ORDER),
    broken: run().fault('reset').produce('a', -1, OUT_OF_ORDER),
  },
  {
    invariant: 'T14',
    breach: 'a repeated commit is refused',
    sound: run().probes('commit 1', 'commit 1', 'commit 2 INVALID_TXN_STATE'),
    broken: run().probes('commit 1', 'commit 1 PRODUCER_FENCED'),
  },
  {
    invariant: 'T11',
    breach: 'the first leader of a replicated partition does not recognize a retried batch',
    sound: replicated().elect().produce('a', -1, OUT_OF_ORDER),
    broken: replicated().produce('a', -1, OUT_OF_ORDER),
  },
  {
    invariant: 'watermark-never-goes-back',
    breach: 'the current leader serves a stale read',
    sound: replicated().elect('b1').produce('a', 0).read(0, '', { highWatermark: 0 }),
    broken: replicated().elect('b2').produce('a', 0).read(0, '', { highWatermark: 0 }),
  },
  {
    invariant: 'log-start-never-goes-back',
    breach: 'the log start offset decreases within one leader epoch',
    sound: replicated().retention().read(5, '', { logStartOffset: 5 }).elect().read(5, '', { logStartOffset: 0 }),
    broken: replicated().retention().read(5, '', { logStartOffset: 5 }).read(5, '', { logStartOffset: 0 }),
  },
  {
    invariant: 'G2',
    breach: 'the generation decreases without a coordinator change',
    sound: replicated().join('m', 2).elect().join('m', 1),
    broken: replicated().join('m', 2).join('m', 1),
  },
  {
    invariant: 'G2',
    breach: 'a loaded coordinator accepts a heartbeat from an old generation',
    sound: replicated().join('m', 2).sync('m', 2, '').elect().heartbeat('n', 1),
    broken: replicated().join('m', 2).sync('m', 2, '').heartbeat('n', 1),
  },
]

describe('checkers', () => {
  for (const { invariant, breach, sound, broken } of CASES) {
    it(`${invariant}: finds that ${breach}`, () => {
      const found = ({ history }: Script): string[] =>
        CHECKERS.filter(({ name }) => name === invariant).flatMap((checker) => checker.check(history))
      expect(found(sound)).toEqual([])
      expect(found(broken)).not.toEqual([])
    })
  }

  it('are all tested', () => {
    expect(new Set(CASES.map(({ invariant }) => invariant))).toEqual(new Set(CHECKERS.map(({ name }) => name)))
  })
})
