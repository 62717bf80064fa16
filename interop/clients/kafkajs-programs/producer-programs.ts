import type { ProducerConfig, Transaction } from '@ottla/client/kafkajs'
import * as fc from 'fast-check'
import {
  type Call,
  call,
  type Environment,
  invoke,
  MAX_MESSAGE_BYTES,
  options,
  sorted,
  weighted,
} from './environment.ts'

export interface ProducerProgram {
  readonly kind: 'producer'
  readonly client: object
  readonly options: ProducerConfig
  readonly partitioner: 'DefaultPartitioner' | 'LegacyPartitioner' | 'custom'
  /** Methods of the producer or, after `transaction.`, of its latest transaction. */
  readonly steps: readonly Call[]
}

/** Placeholders keep programs readable. Two `large` values exceed the limit of a batch. */
const VALUES: Readonly<Record<string, string | Buffer>> = {
  oversized: 'x'.repeat(200_000),
  large: 'x'.repeat(MAX_MESSAGE_BYTES * 0.75),
  bytes: Buffer.from([0, 255, 128]),
}

function mostly(usual: unknown[], unusual: unknown[]): fc.Arbitrary<unknown> {
  return weighted([12, fc.constantFrom(...usual)], [1, fc.constantFrom(...unusual)])
}

const message = fc
  .record({
    key: fc.constantFrom('anna', 'order-17', 'żółć', '', 'bytes', null),
    value: mostly(['a', 'é', '', null, 'bytes', 'large'], ['oversized', 'oversized', undefined]),
    partition: mostly([undefined, 0, 1], [null, 7]),
    timestamp: fc.constantFrom(undefined, '1700000000000'),
    headers: fc.constantFrom(undefined, {}, { a: 'b', c: 'bytes' }, { a: ['b', 'c'] }, { a: '', b: [] }),
  })
  // Without a key, the first partition is random.
  .map((fields) => (fields.key === null ? { ...fields, partition: fields.partition ?? 0 } : fields))
const topicMessages = {
  topic: mostly(['$orders', '$orders', '$audit'], ['$missing', 'denied', 'describe-only', 'in valid', '']),
  messages: fc.option(fc.array(message, { maxLength: 4 }), { freq: 30 }),
}
const sendOptions = {
  acks: mostly([undefined, -1], [1]),
  compression: fc.constantFrom(undefined, 0, 1),
  timeout: fc.constantFrom(undefined, 20_000),
}

function sends(prefix: string): fc.Arbitrary<Call> {
  const entry = fc.record(topicMessages)
  return fc.oneof(
    call(`${prefix}send`, fc.record({ ...topicMessages, ...sendOptions })),
    call(`${prefix}sendBatch`, fc.record({ topicMessages: fc.array(entry, { maxLength: 3 }), ...sendOptions })),
  )
}

const sendOffsets = fc.nat(5).map((offset): Call => {
  const topics = [{ topic: '$orders', partitions: [{ partition: 0, offset: String(offset) }] }]
  return ['transaction.sendOffsets', { consumerGroupId: '$group', topics }]
})
const end = fc.constantFrom<Call>(['transaction.commit'], ['transaction.abort'])
const other = fc.constantFrom<Call>(
  ['connect'],
  ['disconnect'],
  ['isIdempotent'],
  ['transaction'],
  ['transaction.isActive'],
  ['on', 'no such event'],
)
const transactionSteps = fc
  .tuple(fc.array(weighted([5, sends('transaction.')], [2, sendOffsets], [1, other], [1, end]), { maxLength: 3 }), end)
  .map(([body, last]): Call[] => [['transaction'], ...body, last])

export const producerPrograms: fc.Arbitrary<ProducerProgram> = fc.record({
  kind: fc.constant('producer'),
  client: options({ clientId: ['shop'], requestTimeout: [60_000], enforceRequestTimeout: [false] }),
  options: options({
    idempotent: [true],
    transactionalId: ['$shop', '$shop'],
    transactionTimeout: [120_000],
    maxInFlightRequests: [1],
    allowAutoTopicCreation: [false],
  }),
  partitioner: fc.constantFrom('DefaultPartitioner', 'LegacyPartitioner', 'custom'),
  steps: fc
    .tuple(
      fc.nat(15),
      fc.array(weighted<Call[]>([4, fc.tuple(sends(''))], [2, transactionSteps], [1, fc.tuple(other)]), {
        maxLength: 6,
      }),
    )
    .map(([choice, steps]): Call[] => (choice === 7 ? steps.flat() : [['connect'], ...steps.flat()])),
})

export async function runProducer(environment: Environment, program: ProducerProgram): Promise<void> {
  const topics = [await environment.createTopic('$orders', 3), await environment.createTopic('$audit', 3)]
  const createPartitioner: ProducerConfig['createPartitioner'] =
    program.partitioner === 'custom'
      ? () => (args) => (args.message.key?.length ?? 0) % args.partitionMetadata.length
      : environment.library.Partitioners[program.partitioner]
  const kafka = environment.kafka({ ...program.client, retry: { retries: 8, initialRetryTime: 10, maxRetryTime: 50 } })
  const producer = environment.own(kafka.producer({ ...program.options, createPartitioner }))
  for (const name of [producer.events.CONNECT, producer.events.DISCONNECT]) {
    producer.on(name, ({ type, payload }) => environment.record(type, payload))
  }
  let transaction: Transaction | undefined
  for (const step of [...program.steps, ['disconnect']]) {
    const expand = (_: string, value: unknown): unknown =>
      typeof value === 'string' ? (VALUES[value] ?? value) : value
    const [name, ...args] = JSON.parse(JSON.stringify(step), expand) as Call
    const target = name.includes('.') ? transaction : producer
    if (target === undefined) continue
    const result = await invoke(target, [name.split('.').at(-1)!, ...args])
    if (name === 'transaction') transaction = (result.value as Transaction | undefined) ?? transaction
    environment.record(JSON.stringify(step), Array.isArray(result.value) ? sorted(result.value) : result)
    await environment.awaitMarkers(program.options)
  }
  // Aborts a transaction that was left open, which would block the reader.
  await (await environment.fixtureProducer({ transactionalId: environment.resolve('$shop') })).transaction()
  for (const topic of topics) environment.record(`stored in ${topic}`, await environment.read(topic, 3))
  await environment.recordCommitted()
}
