import { NetworkError, silentLogger, sleep } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it, vi } from 'vitest'
import { SelfFencing, type SelfFencingOptions } from './self-fencing.ts'

const never = (): Promise<never> => new Promise(() => {})
const PEERS = {
  member: async () => ({ clusterId: 'ours', brokers: [{ nodeId: 9 }] }),
  fenced: async () => ({ clusterId: 'ours', brokers: [] }),
  foreign: async () => ({ clusterId: 'theirs', brokers: [{ nodeId: 9 }] }),
  dead: () => Promise.reject(new NetworkError('refused', 'ECONNREFUSED')),
  silent: never,
}

/** Broker 9 has lost contact with the controller. */
function setUp(peers: readonly (keyof typeof PEERS)[], storageFault: string | null = null) {
  const clock = new SimClock()
  const metadata = {
    newest: { cluster: { aliveBrokers: () => peers.map((_, id) => ({ id })) } },
    caughtUp: async () => {},
  }
  const broker = {
    id: 9,
    clusterId: 'ours',
    config: { number: () => 100 },
    clock,
    logger: silentLogger,
    metadata,
    peers: { request: (id: number) => PEERS[peers[id]!]() },
  } as unknown as SelfFencingOptions['broker']
  const lifecycle = { fenced: false, lastContactMs: -Infinity }
  const disconnectClients = vi.fn()
  const fencing = new SelfFencing({
    broker,
    lifecycle,
    storageFault: () => storageFault,
    isMetadataDiskFull: () => false,
    disconnectClients,
  })
  const isFenced = async (): Promise<boolean> => {
    await clock.runFor(1000)
    return fencing.refusal('client') !== null
  }
  return { clock, metadata, lifecycle, disconnectClients, isFenced }
}

it.for([
  [['member', 'fenced'], true],
  [['silent', 'silent'], true],
  [['foreign'], true],
  [['member', 'silent'], false],
  [['dead', 'dead'], false],
] as const)('without a controller and with the probe results %j, fences itself: %s', async ([peers, expected]) => {
  const { isFenced, disconnectClients } = setUp(peers)
  expect([await isFenced(), disconnectClients.mock.calls.length]).toEqual([expected, Number(expected)])
})

it('fences itself after a storage fault only if another broker can take over', async () => {
  expect([await setUp(['member'], 'EIO').isFenced(), await setUp([], 'EIO').isFenced()]).toEqual([true, false])
})

it('serves clients again only when it is unfenced and has current metadata', async () => {
  const { isFenced, lifecycle, metadata } = setUp(['fenced'])
  await isFenced()
  Object.assign(lifecycle, { fenced: true, lastContactMs: Infinity })
  expect(await isFenced()).toBe(true)
  lifecycle.fenced = false
  const { promise, resolve } = Promise.withResolvers<void>()
  metadata.caughtUp = () => promise
  expect(await isFenced()).toBe(true)
  resolve()
  expect(await isFenced()).toBe(false)
})

it('serves clients again although its metadata always lags by more than a session', async () => {
  const { clock, isFenced, lifecycle, metadata } = setUp(['fenced'])
  await isFenced()
  lifecycle.lastContactMs = Infinity
  metadata.caughtUp = () => sleep(clock, 1500)
  expect([await isFenced(), await isFenced()]).toEqual([true, false])
})

it('catches up again if it loses the controller while catching up', async () => {
  const { clock, isFenced, lifecycle, metadata } = setUp(['fenced'])
  await isFenced()
  metadata.caughtUp = () => sleep(clock, 1500)
  for (const lastContactMs of [Infinity, -Infinity, Infinity]) {
    lifecycle.lastContactMs = lastContactMs
    expect(await isFenced()).toBe(true)
  }
})
