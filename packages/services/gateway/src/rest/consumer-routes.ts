/** Consumers, as in version 2 of the REST Proxy. */

import { randomUUID } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { type TopicPartition } from '@ottla/client'
import * as v from 'valibot'
import { requireUserTopic } from '../control-resources.ts'
import { GatewayError } from '../errors.ts'
import type { Exchange } from '../http/exchange.ts'
import {
  int32,
  integerRange,
  listField,
  type Reply,
  type Route,
  reply,
  strictObject,
  topicField,
} from '../http/route.ts'
import { consume, MAX_TIMEOUT_MS } from './consume.ts'
import { type Instance, subscriptionConflictError } from './instance.ts'
import type { Instances } from './instances.ts'
import { EMBEDDED_FORMATS } from './media-types.ts'

const INSTANCE_PATH = '/consumers/:group/instances/:instance'
const MAX_PARTITIONS = 10_000

/** Confluent's parser also accepts numeric strings. */
const numericSetting = (min: number, max: number): v.GenericSchema<unknown, number> =>
  v.pipe(
    v.union([v.number(), v.string()]),
    v.transform((given): unknown => Number(given)),
    integerRange(min, max),
  )
const nameField = v.nullish(v.pipe(v.string(), v.regex(/^.{1,255}$/, 'must have 1 to 255 characters')))
const NewConsumer = strictObject({
  name: nameField,
  id: nameField,
  format: v.nullish(
    v.picklist([...EMBEDDED_FORMATS, ...EMBEDDED_FORMATS.map((format) => format.toUpperCase())]),
    'binary',
  ),
  'auto.offset.reset': v.nullish(v.picklist(['earliest', 'latest', 'none']), 'latest'),
  'auto.commit.enable': v.nullish(v.union([v.boolean(), v.picklist(['true', 'false'])]), true),
  'fetch.min.bytes': v.nullish(numericSetting(-1, 2 ** 31 - 1), -1),
  'consumer.request.timeout.ms': v.nullish(numericSetting(0, MAX_TIMEOUT_MS), 1000),
})
const SubscribeBody = strictObject({
  topics: v.nullish(listField(topicField, 1, 1000)),
  topic_pattern: v.nullish(v.string()),
})
const partitionFields = { topic: topicField, partition: int32 }
const PartitionsBody = strictObject({ partitions: listField(strictObject(partitionFields), 0, MAX_PARTITIONS) })
const offsetsField = listField(
  strictObject({ ...partitionFields, offset: integerRange(0), metadata: v.nullish(v.string()) }),
  0,
  MAX_PARTITIONS,
)
const CommitBody = strictObject({ offsets: v.nullish(offsetsField) })
const SeekBody = strictObject({ offsets: offsetsField })
const PARTITION_EXAMPLE = { topic: 'orders', partition: 0 }

type InstanceRoute = Omit<Route, 'handle'> & {
  readonly handle: (exchange: Exchange, instance: Instance) => Promise<Reply | null | undefined>
}

const seekRoute = (to: 'earliest' | 'latest', end: string): InstanceRoute => ({
  method: 'POST',
  path: `/positions/${end}`,
  summary: `Moves a consumer to the ${end} of partitions`,
  body: PartitionsBody,
  handle: async (exchange, instance) => {
    for (const target of await readPartitions(exchange)) instance.seek(target, to)
  },
})

const INSTANCE_ROUTES: readonly InstanceRoute[] = [
  {
    method: 'POST',
    path: '/subscription',
    summary: 'Subscribes to topics, and waits for the first assignment',
    body: SubscribeBody,
    handle: async (exchange, instance) => {
      const { topics, topic_pattern: pattern } = await exchange.json(SubscribeBody)
      if (topics != null && pattern != null) throw subscriptionConflictError()
      if (topics == null && pattern == null) throw new GatewayError(422, '`topics` or `topic_pattern` is required')
      for (const topic of topics ?? []) requireUserTopic(topic, exchange.control)
      await instance.subscribe(topics == null ? { pattern: pattern! } : { topics })
    },
  },
  {
    method: 'GET',
    path: '/subscription',
    summary: 'Lists the subscribed topics',
    example: { topics: ['orders'] },
    handle: async (_, instance) => reply({ topics: await instance.topics() }),
  },
  {
    method: 'DELETE',
    path: '/subscription',
    summary: 'Ends the subscription or the assignment',
    handle: (_, instance) => instance.stop().then(() => null),
  },
  {
    method: 'POST',
    path: '/assignments',
    summary: 'Assigns partitions',
    body: PartitionsBody,
    handle: async (exchange, instance) => {
      await instance.assign(await readPartitions(exchange))
    },
  },
  {
    method: 'GET',
    path: '/assignments',
    summary: 'Lists the partitions assigned to a consumer',
    example: { partitions: [PARTITION_EXAMPLE] },
    handle: (_, instance) => Promise.resolve(reply({ partitions: instance.assignment })),
  },
  {
    method: 'POST',
    path: '/offsets',
    summary: 'Commits the given offsets, or those of all delivered records. The group stores each offset plus 1',
    query: { async: 'Ignored: the response always waits for the commit.' },
    body: CommitBody,
    example: [],
    handle: async (exchange, instance) => {
      const given = (await exchange.json(CommitBody)).offsets ?? null
      for (const { topic } of given ?? []) requireUserTopic(topic, exchange.control)
      await instance.commit(
        given?.map((commit) => ({ ...commit, offset: commit.offset + 1, metadata: commit.metadata ?? '' })),
      )
      return reply([])
    },
  },
  {
    method: 'GET',
    path: '/offsets',
    summary: 'Returns the committed offsets of the partitions in the body',
    body: PartitionsBody,
    example: { offsets: [{ ...PARTITION_EXAMPLE, offset: 8, metadata: '' }] },
    handle: async (exchange, instance) => reply({ offsets: await instance.committed(await readPartitions(exchange)) }),
  },
  {
    method: 'POST',
    path: '/positions',
    summary: 'Seeks to the given offsets',
    body: SeekBody,
    handle: async (exchange, instance) => {
      for (const target of (await exchange.json(SeekBody)).offsets) instance.seek(target, target.offset)
    },
  },
  seekRoute('earliest', 'beginning'),
  seekRoute('latest', 'end'),
  {
    method: 'GET',
    path: '/records',
    summary: "Returns the next records, in the consumer's format",
    query: {
      timeout: 'How long to wait for records, in ms.',
      max_bytes: 'The maximum total size of keys and values, in bytes.',
    },
    example: [{ ...PARTITION_EXAMPLE, key: 'YQ==', value: 'aGk=', offset: 7, timestamp: 1_700_000_000_000 }],
    handle: consume,
  },
]

/** `ownUrl` is the advertised URL of this instance. null: the URL that the caller used. */
export function consumerRoutes(instances: Instances, ownUrl: string | null): Route[] {
  const ofInstance = ({ path, handle, ...described }: InstanceRoute): Route => ({
    ...described,
    path: INSTANCE_PATH + path,
    handle: async (exchange) => {
      const { caller, params } = exchange
      return (
        (await instances.use(caller, params['group']!, params['instance']!, (instance) =>
          handle(exchange, instance),
        )) ?? null
      )
    },
  })
  return [
    {
      method: 'POST',
      path: '/consumers/:group',
      summary: 'Creates a consumer on the gateway instance at `base_uri`',
      body: NewConsumer,
      example: { instance_id: 'a', base_uri: 'http://127.0.0.1:8082/consumers/billing/instances/a' },
      handle: (exchange) => createInstance(exchange, instances, ownUrl),
    },
    {
      method: 'DELETE',
      path: INSTANCE_PATH,
      summary: 'Deletes a consumer',
      handle: ({ caller, params }) => instances.delete(caller, params['group']!, params['instance']!).then(() => null),
    },
    ...INSTANCE_ROUTES.map(ofInstance),
  ]
}

async function createInstance(exchange: Exchange, instances: Instances, ownUrl: string | null): Promise<Reply> {
  const { incoming, caller } = exchange
  const body = await exchange.json(NewConsumer, 42_204)
  const group = exchange.params['group']!
  const id = body.id ?? body.name ?? `rest-consumer-${randomUUID()}`
  const path = `/consumers/${encodeURIComponent(group)}/instances/${encodeURIComponent(id.toWellFormed())}`
  instances.create(caller, group, id, {
    format: body.format.toLowerCase() as (typeof EMBEDDED_FORMATS)[number],
    autoOffsetReset: body['auto.offset.reset'],
    autoCommit: String(body['auto.commit.enable']) === 'true',
    minBytes: body['fetch.min.bytes'],
    timeoutMs: body['consumer.request.timeout.ms'],
  })
  const isSecure = (incoming.socket as TLSSocket).encrypted || incoming.headers['x-forwarded-proto'] === 'https'
  const origin = ownUrl ?? `${isSecure ? 'https' : 'http'}://${incoming.headers.host}`
  return reply({ instance_id: id, base_uri: origin + path })
}

async function readPartitions(exchange: Exchange): Promise<TopicPartition[]> {
  const { partitions } = await exchange.json(PartitionsBody)
  for (const { topic } of partitions) requireUserTopic(topic, exchange.control)
  return partitions
}
