import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Admin, ClusterDescription, ConfigSource } from '@ottla/client'
import { NodeClock } from '@ottla/server'
import { expect, it, onTestFinished } from 'vitest'
import type { OwnBroker } from './facts.ts'
import { AllBrokers } from './others.ts'

it('sends the password only to addresses from the files of the brokers', async () => {
  const received: (string | undefined)[] = []
  const server = createServer(({ headers }, response) => {
    received.push(headers.authorization)
    response.end('{}')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const value = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const brokers = [1, 2].map((id) => ({ id, host: 'localhost', port: 9092, rack: null, isFenced: false }))
  const ask = async (source: ConfigSource): Promise<unknown> => {
    const admin = { configs: { describe: () => Promise.resolve([{ entries: [{ value, source }] }]) } }
    const own = { id: 1, facts: () => ({ connections: [], inFlight: [] }), authorization: 'Basic secret' }
    const all = new AllBrokers(admin as unknown as Admin, new NodeClock(), own as unknown as OwnBroker)
    return await all.ask({ clusterId: 'c', brokers } as unknown as ClusterDescription, new AbortController().signal)
  }
  expect(await ask('dynamic-broker')).toMatchObject({ silent: [2] })
  expect(received).toEqual([])
  await ask('static-broker')
  expect(received).toEqual(['Basic secret'])
})
