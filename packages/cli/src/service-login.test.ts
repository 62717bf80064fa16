import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { expect, it, onTestFinished } from 'vitest'
import type { LazyService } from './lazy-service.ts'
import { startRegistry } from './registry-server.ts'
import { ServiceLogin } from './service-login.ts'
import { ADMIN, ALICE, basic, startBroker } from './users.test-support.ts'

const pem = (name: string): string =>
  readFileSync(new URL(`../../server/testdata/tls/${name}.pem`, import.meta.url), 'utf8')
const ca = pem('ca')

it('the users of the cluster log in to its registries, and ACLs say what they may do', async () => {
  const { node } = await startBroker()
  const options: KafkaOptions = {
    brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`],
    sasl: { mechanism: 'plain', username: 'admin', password: 'admin-secret' },
    logger: 'error',
  }
  const open = async (): Promise<LazyService> => {
    const registry = await startRegistry({
      host: '127.0.0.1',
      port: 0,
      connect: async () => new Kafka(options),
      login: ServiceLogin.for(options, '_schemas'),
      tls: { cert: pem('node'), key: pem('node'), ca },
    })
    onTestFinished(() => registry.close())
    await registry.open()
    return registry
  }
  const registries = [await open(), await open()]
  await using kafka = new Kafka(options)
  const topic = { resource: 'topic', name: '_schemas' } as const
  await kafka.admin().acls.create({ ...topic, principal: 'User:alice', operation: 'read' })

  const send = async (at: number, headers: Record<string, string>, schema?: string): Promise<[number, unknown]> => {
    const path = schema === undefined ? '/subjects' : '/subjects/orders-value/versions'
    const method = schema === undefined ? 'GET' : 'POST'
    const sent = request(`${registries[at]!.url}${path}`, { method, headers, ca })
    sent.end(schema === undefined ? undefined : JSON.stringify({ schema }))
    const [answer] = (await once(sent, 'response')) as [IncomingMessage]
    return [answer.statusCode!, JSON.parse(await text(answer))]
  }
  expect(await send(0, {})).toMatchObject([401, { error_code: 401, message: expect.any(String) as string }])
  expect((await send(0, basic('admin:wrong')))[0]).toBe(401)
  // One of the registries sends the schema on to the other one.
  for (const at of [0, 1]) expect(await send(at, ADMIN, '"long"')).toMatchObject([200, { id: 1 }])
  expect(await send(1, ALICE)).toEqual([200, ['orders-value']])
  expect(await send(1, ALICE, '"int"')).toMatchObject([403, { error_code: 40301 }])
})
