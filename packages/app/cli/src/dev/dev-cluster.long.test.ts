/** `ottla dev --brokers 3` as processes. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { Kafka } from '@ottla/client'
import { afterEach, expect, it } from 'vitest'
import { failureOf, Ottla, removeScratch, scratchDir } from '../child.test-support.ts'

afterEach(removeScratch)

interface Banner {
  readonly kafka: string
  readonly registry: string
  readonly brokers: readonly { readonly id: number; readonly pid: number; readonly http: string }[]
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

async function stopDemoOfOther(starter: string, other: string): Promise<void> {
  const request = { headers: { 'content-type': 'application/json' }, body: '{}' }
  const overview = async (): Promise<unknown> => await (await fetch(`${other}/api/overview`)).json()
  await fetch(`${starter}/api/demo`, { method: 'POST', ...request })
  await expect.poll(overview, { timeout: 50_000 }).toMatchObject({ isDemoRunning: true })
  expect(await (await fetch(`${other}/api/demo`, { method: 'DELETE', ...request })).json()).toEqual({})
  await expect.poll(overview, { timeout: 50_000 }).toMatchObject({ isDemoRunning: false, topics: 1, groups: 0 })
}

it('three processes: one is killed, clients continue, and Ctrl-C ends all', async () => {
  // The first broker does not get the HTTP port of its settings.
  await using other = createServer()
  await once(other.listen(0, '127.0.0.1'), 'listening')
  const ports = [
    '--kafka-port',
    '0',
    '--registry-port',
    '0',
    '--gateway-port',
    '0',
    '--connect-port',
    '0',
    '--sql-port',
    '0',
  ]
  const taken = String((other.address() as AddressInfo).port)
  const running = new Ottla(['dev', '--brokers', '3', ...ports, '--http-port', taken, '--data', scratchDir(), '--json'])
  const { kafka: addresses, registry, brokers } = JSON.parse((await running.says('}\n')).split('\n')[0]!) as Banner
  // The console of one broker also shows the clients of the others.
  const connectedTo = async (): Promise<Set<number>> => {
    const { clients } = (await (await fetch(`${brokers[0]!.http}/api/clients`)).json()) as {
      clients: { brokers: number[] }[]
    }
    return new Set(clients.flatMap((client) => client.brokers))
  }
  const kafka = new Kafka({ brokers: addresses.split(','), logger: 'error' })
  // This request goes to each broker, and the connections stay open.
  await kafka.admin().cluster.logDirectories([1, 2, 3])
  await expect.poll(connectedTo, { timeout: 50_000 }).toEqual(new Set([1, 2, 3]))
  for (const path of ['/api/charts', '/api/audit']) {
    const response = async (): Promise<unknown> => await (await fetch(brokers[1]!.http + path)).json()
    await expect.poll(response, { timeout: 50_000 }).toMatchObject({ silent: [] })
  }
  await stopDemoOfOther(brokers[0]!.http, brokers[1]!.http)
  const producer = kafka.producer()
  await producer.send('hello', { value: 'before' })
  const [topic] = await kafka.admin().topics.describe('hello')
  const { leader, isr } = topic!.partitions[0]!
  expect(new Set(isr)).toEqual(new Set([1, 2, 3]))
  process.kill(brokers.find(({ id }) => id === leader)!.pid, 'SIGKILL')
  await producer.send('hello', { value: 'after' })
  expect(await (await fetch(`${registry}/subjects`)).json()).toEqual([])
  const values: string[] = []
  const consumer = kafka.consumer({ topics: ['hello'], autoOffsetReset: 'earliest' })
  for await (const { value } of consumer) {
    if (values.push(String(value)) === 2) break
  }
  expect(values).toEqual(['before', 'after'])
  await kafka.close()
  // A frozen broker must not hold up the stop.
  if (process.platform !== 'win32') process.kill(brokers.find(({ id }) => id !== leader)!.pid, 'SIGSTOP')
  running.child.kill('SIGINT')
  expect(await running.ended).toMatchObject({ code: 0, err: '' })
  expect(brokers.filter(({ pid }) => isAlive(pid))).toEqual([])
})

it('rejects invalid options', async () => {
  expect(await failureOf(['dev', '--brokers', '0'])).toContain('A local cluster must have 1 to 9 brokers.')
  expect(await failureOf(['dev', '--brokers', '3', '--memory'])).toContain('--memory supports only one broker')
})
