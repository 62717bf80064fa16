import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Admin, ClusterDescription, ConfigSource } from '@ottla/client'
import { NodeClock } from '@ottla/server'
import { expect, it, onTestFinished, vi } from 'vitest'
import { AllBrokers } from './all-brokers.ts'
import type { LocalBroker } from './own-broker.ts'

it('sends the password only to addresses from static broker configs', async () => {
  const received: (string | undefined)[] = []
  const server = createServer(({ headers }, response) => {
    received.push(headers.authorization)
    response.end('{}')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const value = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const brokers = [1, 2].map((id) => ({ id, host: 'localhost', port: 9092, rack: null, isFenced: false }))
  const gatherState = async (source: ConfigSource): Promise<unknown> => {
    const admin = { configs: { describe: () => Promise.resolve([{ entries: [{ value, source }] }]) } }
    const own = {
      id: 1,
      localState: () => ({ connections: [], inFlight: [] }),
      authorization: async () => 'Basic secret',
    }
    const all = new AllBrokers(admin as unknown as Admin, new NodeClock(), own as unknown as LocalBroker)
    return await all.gatherState(
      { clusterId: 'c', brokers } as unknown as ClusterDescription,
      new AbortController().signal,
    )
  }
  expect(await gatherState('dynamic-broker')).toMatchObject({ silent: [2] })
  expect(received).toEqual([])
  await gatherState('static-broker')
  expect(received).toEqual(['Basic secret'])
})

it('sends the password to another machine only if a setting allows it', async () => {
  const sent = vi.spyOn(globalThis, 'fetch').mockImplementation(() => Promise.resolve(new Response('{}')))
  onTestFinished(() => sent.mockRestore())
  const brokers = [1, 2].map((id) => ({ id, host: `192.0.2.${id}`, port: 9092, rack: null, isFenced: false }))
  const cluster = { clusterId: 'c', brokers } as unknown as ClusterDescription
  const requests = async (value: string, settings: Partial<LocalBroker>): Promise<unknown[]> => {
    sent.mockClear()
    const admin = { configs: { describe: () => Promise.resolve([{ entries: [{ value, source: 'static-broker' }] }]) } }
    const own = {
      id: 1,
      localState: () => ({ connections: [], inFlight: [] }),
      authorization: async () => 'Basic secret',
      ...settings,
    }
    const all = new AllBrokers(admin as unknown as Admin, new NodeClock(), own as unknown as LocalBroker)
    const { signal } = new AbortController()
    await all.gatherState(cluster, signal)
    await all.deleteAtOthers(cluster, '/api/demo', signal)
    return sent.mock.calls.map(([url]) => url)
  }
  const both = ['http://192.0.2.2:8080/api/broker', 'http://192.0.2.2:8080/api/demo']
  for (const address of ['0.0.0.0:8080', '[::]:8080', '192.0.2.2:8080']) {
    expect(await requests(address, {})).toEqual([])
    expect(await requests(address, { allowPlaintextPasswords: true })).toEqual(both)
    expect(await requests(address, { authorization: null })).toEqual(both)
  }
})

it('finds a broker that has another port after a restart', async () => {
  let [port, now] = [8081, 0]
  const sent = vi.spyOn(globalThis, 'fetch').mockImplementation((url) => {
    if (url !== `http://127.0.0.1:${port}/api/broker`) return Promise.reject(new Error('refused'))
    return Promise.resolve(Response.json({ broker: 2, clusterId: 'c', port }))
  })
  onTestFinished(() => sent.mockRestore())
  const describe = () => Promise.resolve([{ entries: [{ value: `127.0.0.1:${port}`, source: 'static-broker' }] }])
  const own = { id: 1, localState: () => ({}), authorization: null } as unknown as LocalBroker
  const all = new AllBrokers({ configs: { describe } } as unknown as Admin, { monotonic: () => now } as NodeClock, own)
  const brokers = [1, 2].map((id) => ({ id, host: 'localhost', isFenced: false }))
  const gatherState = () =>
    all.gatherState({ clusterId: 'c', brokers } as unknown as ClusterDescription, new AbortController().signal)
  expect(await gatherState()).toMatchObject({ known: [{}, { port: 8081 }], silent: [] })
  port = 8090
  now += 12_000
  expect(await gatherState()).toMatchObject({ known: [{}, { port: 8090 }], silent: [] })
})
