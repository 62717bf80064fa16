// The clients of the workload. Each call of `write` makes one attempt, and enters what is acknowledged in the ledger.
import type { Seeded } from '../faults/schedule.ts'
import { type Client, fingerprintOf } from './client.ts'
import { type Ledger, METADATA, OFFSETS, TRANSACTION_STATE, TRANSACTIONAL } from './ledger.ts'
import { Violation } from './verdict.ts'

export const GROUP = 'campaign'
export const TOPIC_RESOURCE = 2
/** As many batches as a broker remembers of each producer. */
const MAX_IN_FLIGHT = 5
/** The topic that fills the disks. Its records are meant to be deleted, so the ledger ignores them. */
export const BULK_TOPIC = 'bulk'
/** A topic config that can count upward without affecting the topic. */
export const COUNTER_CONFIG = { topic: 'orders', name: 'delete.retention.ms' } as const

export interface WriterContext {
  readonly client: Client
  readonly ledger: Ledger
  readonly random: Seeded
  /** Increases with each call. */
  readonly nextSerial: () => number
}

export interface Writer {
  readonly partition: string
  readonly pauseMs: number
  write(isLarge: boolean): Promise<void>
}

interface Session {
  readonly producerId: string
  readonly producerEpoch: number
  readonly transactionalId: string | null
  sequence: number
}

type Messages = readonly { readonly key: string; readonly value: Buffer }[]

function createMessages({ ledger, random, nextSerial }: WriterContext, isLarge: boolean): Messages {
  return Array.from({ length: isLarge ? 1 : random.between(1, 3) }, () => {
    const size = isLarge ? random.between(66_000, 110_000) : random.between(24, 900)
    const value = Buffer.alloc(size, `record-${nextSerial()} `)
    ledger.noteSent(fingerprintOf(value))
    return { key: `key-${random.between(1, 12)}`, value }
  })
}

/** With a transactional id, this aborts the open transaction. */
export async function openSession(client: Client, transactionalId: string | null): Promise<Session> {
  const fields = { transactionalId, transactionTimeout: 60_000 }
  const { producerId, producerEpoch } = await (transactionalId === null
    ? client.sendToAny<Session>('InitProducerId', fields)
    : client.sendToLeader<Session>(TRANSACTION_STATE, 'InitProducerId', fields))
  return { producerId, producerEpoch, transactionalId, sequence: 0 }
}

interface ProduceResponse {
  readonly topics: readonly { readonly partitions: readonly { readonly baseOffset: string }[] }[]
}

function produceRequest(name: string, messages: Messages, session: Session | null): object {
  const [topic, index] = name.split('-')
  const partitions = [{ partition: Number(index), firstSequence: session?.sequence ?? -1, messages }]
  return { ...session, acks: -1, timeout: 10_000, topicData: [{ topic, partitions }] }
}

function acknowledge(ledger: Ledger, name: string, messages: Messages, { topics }: ProduceResponse): void {
  const baseOffset = Number(topics[0]!.partitions[0]!.baseOffset)
  for (const [delta, { key, value }] of messages.entries()) {
    ledger.acknowledge(name, { offset: baseOffset + delta, key, fingerprint: fingerprintOf(value) })
  }
}

async function produce(
  { client, ledger }: WriterContext,
  name: string,
  messages: Messages,
  session: Session | null,
): Promise<void> {
  const request = produceRequest(name, messages, session)
  acknowledge(ledger, name, messages, await client.sendToLeader(name, 'Produce', request))
  if (session !== null) session.sequence += messages.length
}

/** Never repeats a batch, so it causes no duplicates. */
export function plainProducer(context: WriterContext, partition: string): Writer {
  return {
    partition,
    pauseMs: 120,
    write: (isLarge) => produce(context, partition, createMessages(context, isLarge), null),
  }
}

/** Repeats its batch until it is acknowledged, even across restarts of the cluster. */
export function idempotentProducer(context: WriterContext, partition: string): Writer {
  let session: Session | null = null
  let pending: Messages | null = null
  const write = async (isLarge: boolean): Promise<void> => {
    session ??= await openSession(context.client, null)
    pending ??= createMessages(context, isLarge)
    await produce(context, partition, pending, session)
    pending = null
  }
  return { partition, pauseMs: 120, write }
}

/** Keeps several batches in flight, and repeats them in order from the first that was not acknowledged. */
export function pipelinedProducer(context: WriterContext, partition: string): Writer {
  const { client, ledger } = context
  let session: Session | null = null
  const pending: { messages: Messages; request: object }[] = []
  let fatalError: Violation | null = null
  const write = async (): Promise<void> => {
    if (fatalError !== null) throw fatalError
    session ??= await openSession(client, null)
    while (pending.length < MAX_IN_FLIGHT) {
      const messages = createMessages(context, false)
      pending.push({ messages, request: produceRequest(partition, messages, session) })
      session.sequence += messages.length
    }
    const requests = pending.map(({ request }) => request)
    for (const result of await client.pipeline<ProduceResponse>(partition, 'Produce', requests)) {
      if (result.status === 'rejected') {
        // All earlier batches were acknowledged, so librdkafka would give up.
        if ((result.reason as { type?: string }).type === 'OUT_OF_ORDER_SEQUENCE_NUMBER') {
          fatalError = new Violation(
            'fatal error',
            `${partition} rejected the next batch of a producer as out of order`,
          )
        }
        throw fatalError ?? result.reason
      }
      acknowledge(ledger, partition, pending.shift()!.messages, result.value)
    }
  }
  return { partition, pauseMs: 5, write }
}

/** Resolves to the number of large batches that were acknowledged. */
export async function writeBulk(client: Client): Promise<number> {
  const name = `${BULK_TOPIC}-0`
  const request = produceRequest(name, [{ key: 'key', value: Buffer.alloc(900_000, 'bulk') }], null)
  const results = await client.pipeline(name, 'Produce', Array<object>(MAX_IN_FLIGHT).fill(request))
  return results.filter(({ status }) => status === 'fulfilled').length
}

export function transactionalProducer(context: WriterContext): Writer {
  const { client, ledger, random } = context
  let idleSession: Session | null = null
  const write = async (): Promise<void> => {
    // A failed attempt abandons its session.
    const session = idleSession ?? (await openSession(client, GROUP))
    idleSession = null
    const topics = [{ topic: 'transactional', partitions: [0] }]
    await client.sendToLeader(TRANSACTION_STATE, 'AddPartitionsToTxn', { ...session, topics })
    const messages = createMessages(context, false)
    const fingerprints = messages.map(({ value }) => fingerprintOf(value))
    // Until a commit is requested, the transaction can only abort.
    ledger.expectOutcome(fingerprints, false)
    await produce(context, TRANSACTIONAL, messages, session)
    const isCommitted = random.chance(0.6)
    if (isCommitted) ledger.expectOutcome(fingerprints, undefined)
    await client.sendToLeader(TRANSACTION_STATE, 'EndTxn', { ...session, transactionResult: isCommitted })
    ledger.expectOutcome(fingerprints, isCommitted)
    idleSession = session
  }
  return { partition: TRANSACTIONAL, pauseMs: 400, write }
}

export function offsetCommitter({ client, ledger, nextSerial }: WriterContext): Writer {
  const write = async (): Promise<void> => {
    const offset = nextSerial()
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, offset }] }]
    await client.sendToLeader(OFFSETS, 'OffsetCommit', { groupId: GROUP, groupGenerationId: -1, memberId: '', topics })
    ledger.acknowledgeCounter(OFFSETS, offset)
  }
  return { partition: OFFSETS, pauseMs: 250, write }
}

export function configChanger({ client, ledger, nextSerial }: WriterContext): Writer {
  // A request that times out on a starting broker is still applied once that broker is ready, possibly after the next
  // attempt on another broker. Repeating the value keeps it from overwriting an acknowledged one.
  let unacknowledged: number | null = null
  const write = async (): Promise<void> => {
    const value = (unacknowledged ??= nextSerial())
    const configEntries = [{ name: COUNTER_CONFIG.name, value: String(value) }]
    await client.sendToAny('AlterConfigs', {
      resources: [{ type: TOPIC_RESOURCE, name: COUNTER_CONFIG.topic, configEntries }],
    })
    ledger.acknowledgeCounter(METADATA, value)
    unacknowledged = null
  }
  return { partition: METADATA, pauseMs: 600, write }
}
