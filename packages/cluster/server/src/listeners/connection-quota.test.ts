import { silentLogger } from '@ottla/base'
import { ConfigResolver } from '@ottla/metadata'
import { expect, it, vi } from 'vitest'
import { defaultMaxConnections } from '../storage/open-files.ts'
import { connectionQuota } from './connection-quota.ts'

it('takes the limit of an address from the overrides, and the lower limit of a listener', () => {
  const values = new Map([
    ['max.connections', '100'],
    ['listener.name.plaintext.max.connections', '7'],
    ['max.connections.per.ip', '5'],
    ['max.connections.per.ip.overrides', '10.0.0.1:50, localhost:60,2001:DB8::1:70'],
  ])
  const configs = { brokerValue: (name: string) => values.get(name) ?? '2147483647' }
  const quota = connectionQuota(configs, 'PLAINTEXT', { count: () => 0, from: () => 0 }, false, 1, silentLogger)
  const limits = ['10.0.0.1', '127.0.0.1', '::1', '2001:db8::1', '10.0.0.2'].map((ip) => quota.maxConnectionsPerIp(ip))
  expect(limits).toEqual([50, 60, 60, 70, 5])
  expect(quota.maxConnections()).toBe(7)
  values.set('max.connections', '3').set('max.connections.per.ip.overrides', '10.0.0.1:1')
  expect([quota.maxConnections(), quota.maxConnectionsPerIp('10.0.0.1'), quota.maxConnectionsPerIp('::1')]).toEqual([
    3, 1, 5,
  ])
})

it('counts the connections of other listeners, but lets brokers in', () => {
  const values = new Map([
    ['max.connections', '10'],
    ['max.connections.per.ip', '5'],
  ])
  const configs = { brokerValue: (name: string) => values.get(name) ?? (name.endsWith('overrides') ? '' : '100') }
  const others = { count: () => 8, from: (ip: string) => (ip === '10.0.0.1' ? 2 : 0) }
  const quota = connectionQuota(configs, 'PLAINTEXT', others, false, 1, silentLogger)
  expect([quota.maxConnections(), quota.maxConnectionsPerIp('10.0.0.1'), quota.maxConnectionsPerIp('::1')]).toEqual([
    2, 3, 5,
  ])
  expect(connectionQuota(configs, 'BROKERS', others, true, 1, silentLogger).maxConnections()).toBe(100)
})

it.each([
  [{}, 4096, 819],
  [{}, 1_048_576, 20_000],
  [{ 'max.connections': '50000' }, 4096, 49_000],
  [{ 'listener.name.clients.max.connections': '50000' }, 4096, 50_000],
])('with %j and %i descriptors, a listener accepts %i connections', (properties, descriptors, expected) => {
  const none = new Map<string, string>()
  const staticBroker = new Map(Object.entries<string>(properties))
  const configs = new ConfigResolver(() => ({ dynamicBroker: none, dynamicDefault: none, staticBroker }))
  const others = { count: () => 1000, from: () => 0 }
  const quota = connectionQuota(configs, 'CLIENTS', others, false, defaultMaxConnections(descriptors, 2), silentLogger)
  expect(quota.maxConnections()).toBe(expected)
})

it('skips a host name that Kafka has stored, and matches an address in any notation', () => {
  const configs = { brokerValue: (name: string) => (name.endsWith('overrides') ? 'app:9,0:0:0:0:0:0:0:1:7' : '5') }
  const log = vi.fn()
  const quota = connectionQuota(configs, 'CLIENTS', { count: () => 0, from: () => 0 }, false, 1, { log })
  expect(['::1', '10.0.0.1'].map((ip) => quota.maxConnectionsPerIp(ip))).toEqual([7, 5])
  expect(log).toHaveBeenCalledOnce()
})
