// A mutation writes an order, Streams adds up the orders of each customer, and a subscription shows them live.
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { buildSchema } from 'graphql'
import { useServer } from 'graphql-ws/use/ws'
import { json, type Kafka, partial, string, type Topic, topic } from 'ottla/client'
import { Subscriptions, type TopicEvent } from 'ottla/graphql'
import { KafkaStreams, StreamsBuilder } from 'ottla/streams'
import { WebSocketServer } from 'ws'

interface Order {
  readonly item: string
  readonly price: number
}

/** The key is the customer. */
const orders: Topic<string, Order> = topic('graphql-orders', { key: string(), value: json<Order>() })

const schema = buildSchema(`
  type Order { item: String!, price: Int! }
  type OrderEvent { key: String!, value: Order!, cursor: String! }
  type Query { spent(customer: String!): Int! }
  type Mutation { order(customer: String!, item: String!, price: Int!): Boolean! }
  type Subscription { orders(customer: String, after: String): OrderEvent! }
`)

export interface Server {
  readonly url: string
  readonly subscriptions: Subscriptions
  /** Resolves after `close`. Rejects if Streams fails. */
  readonly running: Promise<void>
  close(): Promise<void>
}

export async function startServer(kafka: Kafka, port: number): Promise<Server> {
  // The topic may exist from the last run.
  await partial(kafka.admin().topics.create([{ name: orders.name, partitions: 3 }]))
  const builder = new StreamsBuilder()
  builder
    .stream(orders)
    .groupByKey()
    .aggregate(
      () => 0,
      (_customer, { price }, sum) => sum + price,
      { store: 'spent' },
    )
  const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'graphql-example' })
  const producer = kafka.producer()
  const subscriptions = new Subscriptions(kafka)

  const query = {
    spent: ({ customer }: { customer: string }) => streams.store<string, number>('spent').get(customer) ?? 0,
  }
  const mutation = {
    order: ({ customer, ...order }: Order & { customer: string }) =>
      producer.send(orders, { key: customer, value: order }).then(() => true),
  }
  const subscription = {
    orders: ({ customer, after }: { customer?: string | null; after?: string | null }) =>
      subscriptions.subscribe(orders, { after, filter: ({ key }) => customer == null || key === customer }),
  }
  // Other libraries take this function as `resolve`, beside `subscribe`.
  schema.getSubscriptionType()!.getFields()['orders']!.resolve = (event: TopicEvent<string, Order>) => event

  // There is no login, so no website may connect.
  const verifyClient = ({ origin }: { origin: string | undefined }): boolean => origin === undefined
  const sockets = new WebSocketServer({ host: '127.0.0.1', port, maxPayload: 64 * 1024, verifyClient })
  const server = useServer({ schema, roots: { query, mutation, subscription } }, sockets)
  await once(sockets, 'listening')
  return {
    url: `ws://127.0.0.1:${(sockets.address() as AddressInfo).port}`,
    subscriptions,
    running: streams.run(),
    close: async () => {
      await server.dispose()
      subscriptions.close()
      await streams.close()
    },
  }
}
