import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { ServiceLogin } from '@ottla/host/login'
import { startRegistry } from '@ottla/host/services'
import { openForTest, SECURED, startCluster } from '@ottla/host/test-support'
import { RegistryClient } from '@ottla/schema'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { Ottla, removeScratch, scratchDir } from '../child.test-support.ts'

afterAll(removeScratch)

/** Bob may use the topic `orders`, but only the login in the returned file may read its record's schema. */
async function startSecuredCluster(): Promise<string> {
  const { kafka, cluster, serviceOptions } = await startCluster({ config: SECURED })
  const { host, cluster: options } = serviceOptions
  await kafka.admin().topics.create({ name: 'orders' })
  await kafka.admin().acls.create({ principal: 'User:bob', operation: 'all', resource: 'topic', name: 'orders' })
  const login = await ServiceLogin.for(options, '_schemas')
  const { url } = await openForTest(startRegistry({ host, port: 0, connect: async () => new Kafka(options), login }))
  const fields = [{ name: 'text', type: { type: 'enum', name: 'E', symbols: ['SECRET_SYMBOL'] } }]
  const registry = new RegistryClient(url.replace('//', '//admin:secret@'))
  const { id } = await registry.register('hidden', 'AVRO', JSON.stringify({ type: 'record', name: 'P', fields }), true)
  await kafka.producer().send('orders', { partition: 0, value: Buffer.of(0, 0, 0, 0, id, 0) })
  const file = join(scratchDir(), 'client.properties')
  writeFileSync(
    file,
    `bootstrap.servers=${cluster.bootstrapServers}
    security.protocol=SASL_PLAINTEXT
    sasl.mechanism=PLAIN
    sasl.username=admin
    sasl.password=secret
    schema.registry.url=${url}
    basic.auth.credentials.source=USER_INFO
    basic.auth.user.info=admin:secret`,
  )
  return file
}

describe.each([
  ['gateway', '/topics/orders/partitions/0/records?offset=0', {}],
  ['sql server', '/query', { method: 'POST', body: '{"ksql":"select * from orders;"}' }],
])('ottla %s', { timeout: 60_000 }, (command, path, request) => {
  it.each([
    [[], /is not accessible|permission/],
    [['--share-registry-login'], /SECRET_SYMBOL/],
  ])('lends its registry login to callers only on request: %j', async (flags, expected) => {
    const service = new Ottla([...command.split(' '), '--config', await startSecuredCluster(), '--port=0', ...flags])
    onTestFinished(async () => {
      service.child.kill()
      await service.ended
    })
    const [url] = /http:\/\/[\d.:]+/.exec(await service.says('http://'))!
    const sendAs = (login: string): Promise<Response> =>
      fetch(url + path, {
        ...request,
        headers: { 'content-type': 'application/json', authorization: `Basic ${btoa(login)}` },
      })
    const body = await (await sendAs('bob:secret')).text()
    expect(body).toMatch(expected)
    expect(body.includes('SECRET_SYMBOL')).toBe(flags.length > 0)
    expect((await sendAs('bob:wrong')).status).toBe(401)
  })
})
