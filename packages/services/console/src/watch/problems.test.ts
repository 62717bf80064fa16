import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { fetchBatches } from '@ottla/client/internal'
import { startKafka } from '@ottla/testing'
import { fastForwardWorld } from '@ottla/testing/test-support'
import { expect, it, onTestFinished } from 'vitest'
import type { Overview } from '../api-types.ts'
import { serveConsole } from '../console.test-support.ts'

it('the overview reports missing remote segments, once per topic', async () => {
  const store = mkdtempSync(join(tmpdir(), 'ottla-store-'))
  onTestFinished(() => rmSync(store, { recursive: true }))
  await using server = await startKafka({ config: { 'ottla.remote.storage': store } })
  const world = fastForwardWorld()
  await using kafka = new Kafka({ brokers: server.brokers, world })
  const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '3600000' }
  await kafka.admin().topics.create({ name: 'history', partitions: 2, configs })
  for (const partition of [0, 1]) await kafka.producer().send('history', { partition, value: 'old' })
  await server.clock.advance('2h')
  // Without its marker, the store would count as unmounted, and reads would wait for it.
  const segments = readdirSync(store).filter((name) => !name.startsWith('ottla-store-'))
  for (const name of segments) rmSync(join(store, name), { recursive: true })
  for (const partition of [0, 1]) {
    const read = () => fetchBatches(kafka.engine, { topic: 'history', partition }, 0, 1000, { totalTimeoutMs: 30_000 })
    // The error is retriable, so the call times out instead if its deadline passes during an attempt.
    await expect
      .poll(() => world.clock.drive(read()).catch((error: unknown) => error))
      .toMatchObject({ code: 'CORRUPT_MESSAGE' })
  }
  const url = await serveConsole(server.bootstrapServers)
  const { problems } = (await (await fetch(`${url}/api/overview`)).json()) as Overview
  expect(problems.filter(({ isBad }) => isBad)).toMatchObject([
    { kind: 'tiering', subject: 'history', text: expect.stringContaining('2 replicas') as string },
  ])
})
