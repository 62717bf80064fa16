import { readFileSync } from 'node:fs'
import { Kafka } from 'ottla/client'
import { mirrorMakerStatus, startMirrorMaker } from 'ottla/mirror-maker'
import { startKafka } from 'ottla/testing'
import { expect, it, vi } from 'vitest'
import { CONFIGS, measure, readings, readingsInHub } from './readings.ts'

const DAY_MS = 86_400_000
const PATIENT = { timeout: 30_000 }
const lines = readFileSync(new URL('mm2.properties', import.meta.url), 'utf8').matchAll(/^([^#\n]+?)=(.*)$/gm)
const file = Object.fromEntries(Array.from(lines, ([, name, value]) => [name!, value!]))

it('forwards each reading once after days offline, and reports those that retention took', async () => {
  await using ship = await startKafka({ topics: [{ name: readings.name, partitions: 1, configs: CONFIGS }] })
  await using hub = await startKafka({ config: { 'log.retention.ms': '365d' } })
  const properties = {
    ...file,
    'ship.bootstrap.servers': ship.bootstrapServers,
    'hub.bootstrap.servers': hub.bootstrapServers,
  }
  const status = async () => (await mirrorMakerStatus(properties))[0]!
  await using kafka = new Kafka({ brokers: ship.brokers })
  const producer = kafka.producer()
  const pass = (time: '3d' | '5d') => Promise.all([ship.clock.advance(time), hub.clock.advance(time)])
  let sequence = 0
  const measureTen = async () => {
    for (const end = sequence + 10; sequence < end;) await measure(producer, sequence++)
  }

  // In the harbour.
  await using before = await startMirrorMaker(properties)
  await measureTen()
  await hub.waitForRecords(readingsInHub, { count: 10, ...PATIENT })
  await vi.waitFor(async () => expect(await status()).toMatchObject({ records: 0 }), PATIENT)
  await before.stop()

  // At sea, and after a restart.
  const link = hub.network.cut('clients')
  await ship.broker(1).kill()
  await ship.broker(1).start()
  await using _after = await startMirrorMaker(properties)
  await measureTen()
  await pass('5d')
  await measureTen()
  const atSea = await status()
  expect(atSea).toMatchObject({ records: 20, lost: [] })
  expect(Math.round(atSea.retentionLastsMs! / DAY_MS)).toBe(2)
  expect(atSea.bytesPerSecond).toBeGreaterThan(0)

  await pass('3d')
  await measureTen()
  const lost = { topic: 'readings', partition: 0, firstOffset: 10, lastOffset: 19, count: 10 }
  expect(await status()).toMatchObject({ records: 20, lost: [lost] })

  // Back in the harbour.
  link.heal()
  const arrived = await hub.waitForRecords(readingsInHub, { count: 30, ...PATIENT })
  const kept = Array.from({ length: 40 }, (_, at) => at).filter((at) => at < 10 || at >= 20)
  expect(arrived.map(({ value }) => value!.sequence)).toEqual(kept)
  const reports = await hub.waitForRecords('lost-records')
  expect(reports.map(({ value }) => JSON.parse(String(value)) as unknown)).toEqual([{ cluster: 'ship', ...lost }])
}, 90_000)
