// The clients of the workload. Each call of `write` makes one attempt, and enters what is acknowledged in the ledger.
import type { Seeded } from '../faults/schedule.ts'
import { type Client, fingerprintOf } from './client.ts'
import { type Ledger, METADATA, OFFSETS, TRANSACTION_STATE, TRANSACTIONAL } from './ledger.ts'

export const GROUP = 'campaign'
export const TOPIC_RESOURCE = 2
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

async function produce(
  { client, ledger }: WriterContext,
  name: string,
  messages: Messages,
  session: Session | null,
): Promise<void> {
  const [topic, index] = name.split('-')
  const partitions = [{ partition: Number(index), firstSequence: session?.sequence ?? -1, messages }]
  const fields = { ...session, acks: -1, timeout: 10_000, topicData: [{ topic, partitions }] }
  const { topics } = await client.sendToLeader<{ topics: { partitions: { baseOffset: string }[] }[] }>(
    name,
    'Produce',
    fields,
  )
  const baseOffset = Number(topics[0]!.partitions[0]!.baseOffset)
  for (const [delta, { key, value }] of messages.entries()) {
    ledger.acknowledge(name, { offset: baseOffset + delta, key, fingerprint: fingerprintOf(value) })
  }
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
