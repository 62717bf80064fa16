// Runs the code of a section of docs/applications/frameworks.md through an outage and a shutdown.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { readManual } from '@ottla/testing/test-support'
import { expect, onTestFailed } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { startChild, stopChild } from '../harness/process.ts'

const WAIT = { timeout: 60_000, interval: 100 }

/** Writes each code block to the file that its first line names. */
export function writeGuide(heading: string, dir: string): void {
  const section = readManual('applications/frameworks.md', heading)
  for (const [, file, code] of section.matchAll(/```[jt]s\n\/\/ (\S+)\n(.*?)```/gs)) {
    mkdirSync(dirname(join(dir, file!)), { recursive: true })
    writeFileSync(join(dir, file!), code!)
  }
}

interface Expectations {
  readonly hasConsumer: boolean
  /** The exit code or signal after SIGTERM. */
  readonly exit: number | string
}

export async function checkService(
  dir: string,
  args: readonly string[],
  { hasConsumer, exit }: Expectations,
): Promise<void> {
  await using server = await startKafka({ topics: [{ name: 'orders', partitions: 1 }] })
  const port = await freePort()
  const env = { KAFKA_BROKERS: server.bootstrapServers, HOST: '127.0.0.1', PORT: String(port), NODE_ENV: 'production' }
  const service = startChild(process.execPath, args, env, dir)
  onTestFailed(() => console.log(service.output()))
  const statusOf = async (path: string, init?: RequestInit): Promise<number> => {
    const headers = { 'content-type': 'application/json', connection: 'close' }
    return (await fetch(`http://127.0.0.1:${port}${path}`, { headers, ...init })).status
  }
  const order = (id: string): Promise<number> => statusOf('/orders', { method: 'POST', body: JSON.stringify({ id }) })

  await expect.poll(() => statusOf('/health'), WAIT).toBe(200)
  await server.broker(1).kill()
  await expect.poll(() => statusOf('/health'), WAIT).toBe(503)
  await server.broker(1).start()
  await expect.poll(() => statusOf('/health'), WAIT).toBe(200)
  expect(await order('first')).toBe(201)
  if (hasConsumer) await expect.poll(() => service.output(), WAIT).toContain('billing order first')

  const delay = server.faults.delay('Produce', 1000)
  const inProgress = order('last')
  await expect.poll(() => delay.hits, WAIT).toBe(1)
  expect(await Promise.all([inProgress, stopChild(service)])).toEqual([201, exit])
  expect((await server.waitForRecords('orders', { count: 2 })).map(({ key }) => String(key))).toEqual(['first', 'last'])
  if (!hasConsumer) return
  await using kafka = new Kafka({ brokers: server.brokers })
  const { groups } = kafka.admin()
  expect(await groups.describe(['billing'])).toMatchObject([{ members: [] }])
  expect(await groups.committed('billing')).toMatchObject([
    { offset: service.output().match(/billing order/g)!.length },
  ])
}
