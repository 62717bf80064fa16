import * as fc from 'fast-check'
import { type Call, call, options, weighted } from './environment.ts'

export interface ConsumerProgram {
  readonly kind: 'consumer'
  readonly partitions: number
  readonly options: Record<string, unknown>
  readonly hasCustomAssigner: boolean
  readonly retries: number
  readonly restartOnFailure: 'default' | 'yes' | 'no' | 'reject'
  /** Methods of the consumer, or of `ConsumerRun.steps`. */
  readonly steps: readonly Call[]
  /** What the nth handler call for a partition does. Later calls just process their messages. */
  readonly script: readonly (readonly Call[])[]
}

const topic = fc.constant('$orders')
const offset = fc.constantFrom('0', '1', '2', '4', '99')
const seekOffset = weighted<string>([4, offset], [1, fc.constantFrom('-1', '-2')])

const INVALID_CALLS: readonly Call[] = [
  ...['seek', 'commitOffsets'].flatMap((method) =>
    [{ topic: '' }, { partition: 'x' }, { offset: 'x' }, { offset: '-3' }].map((fault): Call => {
      const position = { topic: '$orders', partition: 0, offset: '0', ...fault }
      return [method, method === 'seek' ? position : [position]]
    }),
  ),
  ...['pause', 'resume'].flatMap((method): Call[] => [
    [method],
    [method, [null]],
    [method, [{}]],
    [method, [{ topic: '$missing' }]],
    [method, [{ topic: '$orders', partitions: ['x'] }]],
    [method, [{ topic: '$orders', partitions: 0 }]],
  ]),
  ['commitOffsets'],
  ['commitOffsets', [{ topic: '$orders', partition: 0, offset: '0', metadata: 1 }]],
  ['commitOffsets', [{ topic: 'denied', partition: 0, offset: '0' }]],
  ['seek', { topic: '$missing', partition: 0, offset: '0' }],
  ['subscribe', {}],
  ['subscribe', { topics: '$orders' }],
  ['subscribe', { topics: ['$orders', 1] }],
  ['on', 'no such event'],
]

/** Actions that affect only the handler's own partition. Numbers are relative to the first message. */
const localAction = weighted(
  [4, call('resolve', fc.integer({ min: -1, max: 3 }))],
  [2, call('resolveAll')],
  [2, call('processUntilStale')],
  [2, call('pause')],
  [1, call('resume')],
  [1, call('heartbeat')],
  [2, call('seek', seekOffset)],
)

/** The effect of these depends on the order of partitions, which KafkaJS shuffles, so they need a single partition. */
const globalAction = weighted(
  [4, call('commitOffsetsIfNecessary')],
  [1, call('commitUncommitted')],
  [2, call('uncommittedOffsets')],
  [2, call('commitOffsets', fc.nat(3))],
  [1, call('sendOffsets', fc.nat(3), fc.constantFrom('commit', 'abort'))],
  [4, call('throw', fc.constantFrom('Error', 'TypeError', 'object', 'string', 'nonRetriable', 'retriable'))],
  [1, call('shutDown', fc.constantFrom('stop', 'disconnect'))],
)

function programs(partitions: number): fc.Arbitrary<ConsumerProgram> {
  const partition = fc.nat(partitions - 1)
  const selection = fc.tuple(
    fc.record({ topic, partitions: fc.option(fc.tuple(partition), { nil: undefined, freq: 2 }) }),
  )
  const outcome = fc.constantFrom('plain', 'plain', 'plain', 'commit', 'abort')
  const append = call('append', partition, fc.integer({ min: 1, max: 5 }), outcome)
  const fromBeginning = fc.constantFrom(true, true, true, undefined)
  const subscribe = fc.oneof(
    call('subscribe', fc.record({ topic, fromBeginning })),
    call('subscribe', fc.record({ topics: fc.tuple(topic), fromBeginning })),
    call('subscribeToPattern', fc.boolean()),
  )
  const badSubscribe = call('subscribe', fc.record({ topic: fc.constantFrom('denied', '$missing', 'in valid') }))
  const run = call(
    'run',
    fc.constantFrom('eachBatch', 'eachBatch', 'eachMessage'),
    options({
      autoCommit: [false],
      autoCommitThreshold: [1, 2, 3],
      autoCommitInterval: [null, 0, 3_600_000],
      eachBatchAutoResolve: [false],
      partitionsConsumedConcurrently: [3],
    }),
  )
  const metadata = fc.constantFrom(undefined, 'note')
  const shutDown = fc.constantFrom<Call>(['stop'], ['disconnect'])
  const step = weighted(
    [6, append],
    [3, run],
    [2, shutDown],
    [2, call('pause', selection)],
    [3, call('resume', selection)],
    [2, call('seek', fc.record({ topic, partition, offset: seekOffset }))],
    [2, call('commitOffsets', fc.tuple(fc.record({ topic, partition, offset, metadata })))],
    [4, fc.constantFrom<Call>(['connect'], ['describeGroup'], ['rebalance'], ['resumeFromHandler'], ['resolveLate'])],
    [1, fc.oneof(subscribe, badSubscribe)],
    [2, fc.constantFrom(...INVALID_CALLS)],
  )
  const setup = fc.array(weighted([4, append], [1, badSubscribe], [2, call('connect')]), { maxLength: 3 })
  const restart = fc.tuple(shutDown, run)
  const body = fc.array(weighted<Call[]>([8, fc.tuple(step)], [1, restart]), { maxLength: 8 })
  const action = partitions === 1 ? fc.oneof(localAction, globalAction) : localAction
  return fc.record({
    kind: fc.constant('consumer'),
    partitions: fc.constant(partitions),
    options: options({
      readUncommitted: [false, true],
      allowAutoTopicCreation: [false],
      maxInFlightRequests: [1],
      sessionTimeout: [60_000],
      rackId: ['east'],
    }),
    hasCustomAssigner: fc.boolean(),
    retries: fc.nat(2),
    restartOnFailure: fc.constantFrom('default', 'yes', 'no', 'reject'),
    steps: fc
      .tuple(setup, fc.tuple(append, subscribe, run), body)
      .map(([first, start, rest]) => [...first, ...start, ...rest.flat()]),
    script: fc.array(fc.array(action, { maxLength: 4 }), { maxLength: 6 }),
  })
}

/** The broker denies the join or the first fetch, and the application tries again. */
const deniedPrograms = fc.tuple(programs(1), fc.boolean()).map(([program, isGroupDenied]): ConsumerProgram => {
  if (isGroupDenied) return { ...program, options: { ...program.options, groupId: 'denied' } }
  const subscribe: Call = ['subscribe', { topic: 'describe-only', fromBeginning: true }]
  return { ...program, steps: program.steps.map((step) => (step[0].startsWith('subscribe') ? subscribe : step)) }
})

export const consumerPrograms: fc.Arbitrary<ConsumerProgram> = weighted(
  [15, programs(1)],
  [5, programs(3)],
  [1, deniedPrograms],
)
