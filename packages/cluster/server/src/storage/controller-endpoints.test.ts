import { BrokerConfig } from '@ottla/metadata'
import { expect, it } from 'vitest'
import { controllerEndpoints } from './storage.ts'

it.for([
  ['', 'voter:19093'],
  ['own', 'own:9093'],
] as const)('a static voter that listens on "%s" advertises %s (KAFKA-20380)', ([listenerHost, expected]) => {
  const properties = {
    'process.roles': 'controller',
    'node.id': '1',
    listeners: `CONTROLLER://${listenerHost}:9093`,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': '2@other:9093,1@voter:19093',
  }
  const endpoints = controllerEndpoints(new BrokerConfig(new Map(Object.entries(properties))), 'machine')
  expect(endpoints.map(({ host, port }) => `${host}:${port}`)).toEqual([expected])
})
