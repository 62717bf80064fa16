import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import type { TopicLoad, TopicPage } from '../api-types.ts'
import { openConsole, serveConsole } from '../console.test-support.ts'
import type { TopicUsage } from '../operation-types.ts'

it('also empties a partition that another application has just added', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await fetch(`${url}/api/topics`)
  await kafka.admin().topics.addPartitions('orders', 2)
  await kafka.producer().send('orders', { value: 'a', partition: 1 })
  const headers = { 'content-type': 'application/json' }
  expect((await fetch(`${url}/api/topics/orders/records`, { method: 'DELETE', headers })).status).toBe(200)
  expect(await (await fetch(`${url}/api/topics/orders/export`)).text()).toBe('')
})

it('counts the new records of each partition, and what groups read of this topic', async () => {
  const { url, kafka } = await openConsole([{ name: 'orders', partitions: 3 }, 'payments'])
  const load = async (topic: string): Promise<TopicLoad> =>
    ((await (await fetch(`${url}/api/topics/${topic}`)).json()) as TopicPage).load
  const isBusy = (rates: TopicLoad['read']): boolean => rates.some((rate) => rate !== null && rate > 0)
  const { groups } = kafka.admin()
  await kafka.producer().send('orders', { value: 'old', partition: 0 })
  for (const topic of ['orders', 'payments']) await groups.commit('billing', { topic, partition: 0, offset: 0 })
  expect((await load('orders')).byPartition).toEqual([0, 0, 0])
  for (const partition of [1, 1, 2]) await kafka.producer().send('orders', { value: 'new', partition })
  await groups.commit('billing', { topic: 'orders', partition: 0, offset: 1 })
  await expect.poll(async () => isBusy((await load('orders')).read), { timeout: 50_000 }).toBe(true)
  await expect.poll(async () => (await load('orders')).byPartition, { timeout: 50_000 }).toEqual([0, 2, 1])
  const [orders, payments] = [await load('orders'), await load('payments')]
  expect([orders.written, payments.written, payments.read].map(isBusy)).toEqual([true, false, false])
})

it('shows the remote bytes and the upload lag of a tiered topic', async () => {
  const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '1' }
  const { url, kafka } = await openConsole([])
  await kafka.admin().topics.create({ name: 'history', partitions: 1, configs })
  await kafka.producer().send('history', { value: 'old' })
  const parts = async () => ((await (await fetch(`${url}/api/topics/history`)).json()) as TopicPage).parts
  await expect.poll(parts, { timeout: 50_000 }).toMatchObject([{ remoteBytes: '71', uploadLag: '0' }])
})

it('reports who used a topic, or that auditing is disabled', async () => {
  await using server = await startKafka({ config: { 'ottla.audit.topic': 'audit', 'ottla.audit.interval.ms': '200' } })
  await using kafka = new Kafka({ brokers: server.brokers, clientId: 'shop' })
  await kafka.producer().send('orders', { value: 'a' })
  const usage = async (url: string) => (await (await fetch(`${url}/api/topics/orders/usage`)).json()) as TopicUsage
  const url = await serveConsole(server.bootstrapServers)
  await expect
    .poll(() => usage(url), { timeout: 50_000 })
    .toMatchObject({ uses: [{ action: 'produced', clientId: 'shop' }] })
  expect(await usage((await openConsole(['orders'])).url)).toEqual({ uses: null, warnings: [] })
})

it('has the new retention in the first response after a change', async () => {
  const { url } = await openConsole(['orders'])
  const path = `${url}/api/topics/orders`
  await fetch(path)
  const body = JSON.stringify({ set: { 'retention.ms': '3600000' } })
  await fetch(`${path}/settings`, { method: 'PATCH', headers: { 'content-type': 'application/json' }, body })
  expect(((await (await fetch(path)).json()) as TopicPage).topic.retentionMs).toBe('3600000')
})

it('counts written records in the first response after the write, with the same numbers in all its parts', async () => {
  const { url, kafka } = await openConsole(['orders'])
  const path = `${url}/api/topics/orders`
  await fetch(path)
  const body = JSON.stringify({ value: 'a', copies: 3 })
  await fetch(`${path}/records`, { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  const { topic, load } = (await (await fetch(path)).json()) as TopicPage
  expect([topic.records, load.byPartition]).toEqual(['3', [3]])
  expect(Number(topic.bytes)).toBeGreaterThan(0)
  expect(load.written.at(-1)).toBe(topic.written)
  await kafka.producer().send('orders', { value: 'from another application' })
  expect(await (await fetch(path)).json()).toMatchObject({ topic: { records: '4' }, load: { byPartition: [4] } })
})
