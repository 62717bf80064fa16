import { expect, it } from 'vitest'
import { type GroupUsage, inferProducers, type Writer } from './producers.ts'

function arrows(groups: readonly Partial<GroupUsage>[], clients: readonly Writer[], sources: readonly Writer[] = []) {
  const whole = groups.map((group) => ({ id: '', clientIds: [], reads: [], declared: [], ...group }))
  const { byGroup, producers } = inferProducers(whole, sources, clients)
  return [
    ...[...byGroup].flatMap(([id, topics]) => Array.from(topics, (topic) => `group ${id} > ${topic}`)),
    ...producers.flatMap(({ kind, id, writes }) => writes.map((topic) => `${kind} ${id} > ${topic}`)),
  ]
}

it('does not say that a group writes because it shares a client with a producer', () => {
  const email = { id: 'email', clientIds: ['ottla'] }
  const client = { id: 'ottla', writes: ['payments'] }
  expect(arrows([email], [client, client])).toEqual(['client ottla > payments'])
  expect(arrows([email, { id: 'ottla', clientIds: ['ottla'] }], [client])).toEqual(['client ottla > payments'])
})

it('knows a client with the name of its only group, and the threads of Kafka Streams', () => {
  const groups = [
    { id: 'billing', clientIds: ['billing', 'billing'] },
    { id: 'app', clientIds: ['app-7f-StreamThread-1-consumer'] },
  ]
  const clients = [
    { id: 'billing', writes: ['payments'] },
    { id: 'app-7f-StreamThread-1-producer', writes: ['totals'] },
  ]
  expect(arrows(groups, clients)).toEqual(['group billing > payments', 'group app > totals'])
})

it('gives retry topics, dead letters and the sinks of a topology to their group', () => {
  const groups = [
    { id: 'pay', clientIds: ['shop'], reads: ['orders', 'pay.retry.0', 'pay.retry.1'], declared: ['pay.dead'] },
    { id: 'totals', clientIds: ['shop'], reads: ['pay.retry.1'], declared: ['sums'] },
  ]
  expect(arrows(groups, [{ id: 'shop', writes: ['orders', 'pay.retry.1', 'pay.dead', 'sums'] }])).toEqual([
    'group pay > pay.dead',
    'group pay > pay.retry.1',
    'group totals > sums',
    'client shop > orders',
  ])
})

it('gives the topics of a worker to its source connectors, and not to its sinks', () => {
  const sink = { id: 'connect-file', clientIds: ['ottla-connect'] }
  const clients = ['ottla-connect', 'connector-producer-pg-0', 'import'].map((id) => ({ id, writes: ['products'] }))
  expect(arrows([sink], clients, [{ id: 'pg', writes: ['products'] }])).toEqual([
    'connector pg > products',
    'client import > products',
  ])
})
