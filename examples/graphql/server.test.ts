import { once } from 'node:events'
import { createClient } from 'graphql-ws'
import { Kafka } from 'ottla/client'
import { startKafka } from 'ottla/testing'
import { afterAll, expect, it, vi } from 'vitest'
import { WebSocket } from 'ws'
import { startServer } from './server.ts'

const WAIT = { timeout: 60_000 }
const LIVE = 'subscription ($after: String) { orders(customer: "ann", after: $after) { value { item } cursor } }'

const cluster = await startKafka()
const kafka = new Kafka({ brokers: cluster.brokers })
const server = await startServer(kafka, 0)
const client = createClient({ url: server.url })
afterAll(async () => {
  await client.dispose()
  await server.close()
  await server.running
  await kafka.close()
  await cluster.stop()
})

const ask = async (query: string, variables = {}): Promise<unknown> => {
  for await (const result of client.iterate({ query, variables })) return result
  return null
}
const order = (customer: string, item: string): Promise<unknown> =>
  ask(`mutation { order(customer: "${customer}", item: "${item}", price: 3) }`)
const subscribers = (count: number): Promise<unknown> => vi.waitUntil(() => server.subscriptions.size === count, WAIT)

it('an order reaches the subscription and the table, and a cursor brings what was missed', async () => {
  const first = ask(LIVE)
  await subscribers(1)
  await order('bob', 'soap')
  await order('ann', 'tea')
  const { orders } = ((await first) as { data: { orders: { cursor: string } } }).data
  expect(orders).toMatchObject({ value: { item: 'tea' } })
  await subscribers(0)
  await order('ann', 'milk')
  expect(await ask(LIVE, { after: orders.cursor })).toMatchObject({ data: { orders: { value: { item: 'milk' } } } })
  await vi.waitFor(async () => expect(await ask('{ spent(customer: "ann") }')).toEqual({ data: { spent: 6 } }), WAIT)
})

it('a wrong cursor is an error with a code', async () => {
  await expect(ask(LIVE, { after: 'x' })).rejects.toMatchObject([{ extensions: { code: 'BAD_CURSOR' } }])
})

it('a subscriber that repeats an id loses its connection, and leaves nothing behind', async () => {
  await subscribers(0)
  const socket = new WebSocket(server.url, 'graphql-transport-ws')
  await once(socket, 'open')
  socket.send(JSON.stringify({ type: 'connection_init' }))
  await once(socket, 'message')
  const subscribe = JSON.stringify({ type: 'subscribe', id: '1', payload: { query: LIVE } })
  socket.send(subscribe)
  await subscribers(1)
  socket.send(subscribe)
  await once(socket, 'close')
  await subscribers(0)
})
