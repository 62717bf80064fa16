import { BrokerConfig } from '@ottla/metadata'
import { expect, it } from 'vitest'
import { deriveBrokers } from './layout.ts'

function derive(changes: Record<string, string> = {}): BrokerConfig[] {
  const properties = {
    'process.roles': 'broker,controller',
    'node.id': '2',
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
    'advertised.listeners': 'PLAINTEXT://[::1]:19092',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': '2@localhost:9093',
    'log.dirs': '/a,/b',
    'ottla.machine.brokers': '3',
    ...changes,
  }
  return deriveBrokers(new BrokerConfig(new Map(Object.entries(properties))))
}

it('derives ids, roles, ports and directories, and keeps those of the first broker', () => {
  const brokers = derive({ 'cordoned.log.dirs': '/b' })
  expect(brokers.map(({ nodeId, isController }) => [nodeId, isController])).toEqual([
    [2, true],
    [10_002, false],
    [20_002, false],
  ])
  expect(brokers[0]!.logDirs).toEqual(['/a', '/b'])
  expect(Object.fromEntries(brokers[2]!.properties)).toMatchObject({
    listeners: 'PLAINTEXT://:9292',
    'advertised.listeners': 'PLAINTEXT://[::1]:19292',
    'log.dirs': '/a/ottla.broker.20002,/b/ottla.broker.20002',
    'cordoned.log.dirs': '/b/ottla.broker.20002',
    'ottla.machine.name': 'node-2',
  })
})

it.each<[Record<string, string>, RegExp]>([
  [{ 'ottla.machine.port.step': '1' }, /CONTROLLER of broker 2 and listener PLAINTEXT of broker 10002 .* port 9093/],
  [{ 'ottla.http.address': '127.0.0.1:9192' }, /HTTP server .* port 9192/],
  [{ 'advertised.listeners': 'PLAINTEXT://localhost:65500' }, /would need port 65600/],
  [{ 'node.id': '10002', 'controller.quorum.voters': '10002@localhost:9093' }, /node.id below 10000/],
  [{ 'process.roles': 'controller', listeners: 'CONTROLLER://:9093' }, /require broker in process.roles/],
  [{ 'ottla.machine.brokers': '0' }, /from 1 to 64/],
])('refuses %j', (changes, message) => {
  expect(() => derive(changes)).toThrow(message)
})
