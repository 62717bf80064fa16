/** `ottla.max.producer.ids` bounds the memory for idempotent producers. */
import { type Logger, silentLogger } from '@ottla/base'
import { checkHealth } from '@ottla/platform'
import { expect, it } from 'vitest'
import { SimCluster } from './cluster.test-support.ts'

/** A broker on which nine producers have used up the entries for new ones. */
async function start() {
  const properties = { 'ottla.max.producer.ids': '10', 'log.retention.check.interval.ms': '1000' }
  const cluster = await SimCluster.format(1, new Map([[1, 'broker,controller']]), properties)
  const { clock } = cluster
  const lines: string[] = []
  const logger: Logger = {
    ...silentLogger,
    enabled: () => true,
    log: (_level, message) => void lines.push(message),
    child: () => logger,
  }
  cluster.logger = logger
  await cluster.startAll()
  const admin = cluster.client().admin()
  await clock.drive(admin.topics.create({ name: 'orders', partitions: 3 }))
  const newProducer = (options = {}) => {
    const producer = cluster.client().producer(options)
    return (partition = 0) => clock.drive(producer.send('orders', { value: 'a', partition }))
  }
  const existing = Array.from({ length: 9 }, () => newProducer())
  for (const send of existing) await send()
  return { cluster, clock, lines, newProducer, send: existing[0]! }
}

const REFUSAL = { code: 'POLICY_VIOLATION', message: expect.stringContaining('ottla.max.producer.ids') as unknown }

it('new producers are refused with one log line, while existing and non-idempotent ones continue', async () => {
  const { lines, newProducer, send } = await start()
  for (const refused of [newProducer(), newProducer()]) await expect(refused()).rejects.toMatchObject(REFUSAL)
  await send()
  await newProducer({ idempotent: false })()
  expect(lines.filter((line) => line.includes('ottla.max.producer.ids'))).toHaveLength(1)
})

it('health names the limit for a minute after a refusal', async () => {
  const { cluster, clock, newProducer } = await start()
  const kafka = cluster.client()
  const problems = async () =>
    (await clock.drive(checkHealth(kafka.engine, kafka.admin()))).map(({ problem }) => problem)
  expect(await problems()).toEqual([])
  await expect(newProducer()()).rejects.toMatchObject(REFUSAL)
  expect(await problems()).toEqual(['producer limit'])
  await clock.runFor(61_000)
  expect(await problems()).toEqual([])
})

it('an existing producer reaches further partitions until the reserve is used up', async () => {
  const { send } = await start()
  await send(1)
  await expect(send(2)).rejects.toMatchObject(REFUSAL)
  await send(0)
})

it('the limit holds after a restart, and a refused producer succeeds once others have expired', async () => {
  const { cluster, clock, newProducer, send } = await start()
  await cluster.stop(1)
  await cluster.startAll()
  const refused = newProducer()
  await expect(refused()).rejects.toMatchObject(REFUSAL)
  await send(1)
  await cluster.stop(1)
  cluster.properties.set(1, { ...cluster.properties.get(1), 'producer.id.expiration.ms': '30000' })
  await cluster.startAll()
  await expect(refused()).rejects.toMatchObject(REFUSAL)
  await clock.runFor(70_000)
  await refused()
})
