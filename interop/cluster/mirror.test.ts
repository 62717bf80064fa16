// Ottla mirrors Apache Kafka, and Apache Kafka then opens the directory of the mirror.

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { type MirrorStatus, Mirrors } from '@ottla/platform'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { outsideStart, until } from '../harness/process.ts'
import { Proxy } from '../harness/proxy.ts'
import { freshKafka, startKafka } from '../harness/targets/kafka.ts'
import { freshStart, runOttla } from '../harness/targets/ottla.ts'
import { securedKafka, USER } from '../harness/targets/secured.ts'
import type { Target } from '../harness/targets/target.ts'

const LIMIT_MS = 90_000
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

function kept(target: Target): Target {
  onTestFinished(async () => {
    await target.kill()
    rmSync(target.dir, { recursive: true, force: true })
  })
  return target
}

function javaAt(bootstrap: string): Driver {
  const driver = clients.find(({ name }) => name.startsWith('java'))!.start(bootstrap)
  onTestFinished(() => driver.kill())
  return driver
}

async function startMirror(from: string, ...more: string[]) {
  const target = kept(await freshStart({}, 'AAAAAAAAAAAAAAAAAAAAAg'))
  const mirror = (command: string, ...args: string[]) =>
    runOttla(['mirror', command, 'dr', '-b', target.bootstrap, ...args])
  await mirror('create', '--from', from, '--topics', '.*', '--groups', '.*', ...more)
  const reach = async (what: string, test: (status: MirrorStatus) => boolean): Promise<MirrorStatus> => {
    await using kafka = new Kafka({ brokers: [target.bootstrap] })
    let last: MirrorStatus | undefined
    const probe = async () => (test((last = await new Mirrors(kafka).describe('dr'))) ? last : undefined)
    return await until(what, LIMIT_MS, probe, () => JSON.stringify(last))
  }
  return { target, mirror, reach }
}

const hasAll = ({ lag, partitions }: MirrorStatus): boolean => lag === 0 && partitions.length > 0

/** Apache Kafka behind a link with a round trip of 100 ms. Its own clients take the short way. */
async function distantKafka() {
  const [near, far, controller, link] = [await freePort(), await freePort(), await freePort(), await freePort()]
  const proxy = new Proxy(far)
  proxy.latencyMs = 50
  await proxy.listen(link)
  onTestFinished(() => proxy.close())
  const listeners = (port: number) =>
    `PLAINTEXT://127.0.0.1:${near},FAR://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`
  const settings = {
    listeners: listeners(far),
    'advertised.listeners': listeners(link),
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,FAR:PLAINTEXT',
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controller}`,
    'log.cleaner.backoff.ms': '200',
  }
  return { source: kept(await freshKafka('4.4.0', settings, near)), from: `127.0.0.1:${link}` }
}

test('Apache Kafka 4.4.0 as the source, and on the directory of the mirror', async () => {
  const { source, from } = await distantKafka()
  const java = javaAt(source.bootstrap)
  const write = (topic: string, prefix: string, compression = 'none') =>
    java.call('produce', { topic, partition: 0, compression, idempotent: true, generate: { count: 20, prefix } })
  await java.call('createTopic', { topic: 'orders', partitions: 1 })
  const compaction = { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' }
  await java.call('createTopic', { topic: 'prices', partitions: 1, configs: compaction })
  const price = (value: string) =>
    java.call('produce', { topic: 'prices', records: ['a', 'b', 'a', value].map((key) => ({ key, value })) })
  const prices = () => java.call('consume', { topic: 'prices', partition: 0, from: { at: 'start' }, count: 1 })
  await until('the source compacts', LIMIT_MS, async () => {
    await price('old')
    return (await prices()).records[0]!.offset > 0 ? true : undefined
  })
  // Each restart raises the leader epoch of the source above that of the mirror.
  await source.restart()
  for (const codec of CODECS) await write('orders', codec, codec)
  for (const commit of [true, false]) {
    await java.call('begin', {
      producer: 'p',
      transactionalId: 't',
      topic: 'orders',
      records: [{ key: null, value: `commit ${commit}` }],
    })
    await java.call('end', {
      producer: 'p',
      commit,
      ...(commit && { offset: { group: 'billing', topic: 'orders', offset: 99 } }),
    })
  }

  const { target, mirror, reach } = await startMirror(from)
  await reach('the mirror has all records', hasAll)
  await source.restart()
  await price('new')
  await write('orders', 'after the restart ')
  await mirror('promote')
  const compared = JSON.parse(await mirror('verify', '-o', 'json')) as { topic: string }[]
  expect(compared).toMatchObject([
    { topic: 'orders', to: 124, compacted: 0, notCopied: 0, difference: null },
    { topic: 'prices', notCopied: 0, difference: null },
  ])
  await source.kill()
  await target.stop()

  kept(await outsideStart(startKafka('4.4.0', target.dir, join(target.dir, 'server.properties'), target.bootstrap)))
  const reader = javaAt(target.bootstrap)
  const readAsGroup = async (member: string, last: string): Promise<string[]> => {
    await reader.call('join', { member, group: 'billing', topic: 'orders', sessionTimeoutMs: 10_000, commit: true })
    const probe = async () => (await reader.call('status', { member })).values
    const values = await until(`the group reads ${last}`, LIMIT_MS, async () =>
      (await probe()).includes(last) ? probe() : undefined,
    )
    await reader.call('leave', { member })
    return values
  }
  expect((await readAsGroup('first', 'after the restart 19')).slice(0, 2)).toEqual(['zstd19', 'commit true'])
  // The mirrored batches have the producer ids from 0 on, with the same sequence numbers.
  for (const prefix of ['x', 'y']) {
    await reader.call('produce', { topic: 'orders', partition: 0, idempotent: true, generate: { count: 20, prefix } })
  }
  expect(await readAsGroup('second', 'y19')).toHaveLength(40)
}, 400_000)

test('Apache Kafka 2.1.1 as the source', async () => {
  const source = kept(await freshKafka('2.1.1'))
  await using kafka = new Kafka({ brokers: [source.bootstrap] })
  await kafka.admin().topics.create({ name: 'orders', partitions: 2, replicationFactor: 1 })
  await kafka.producer({ compression: 'gzip' }).sendBatch(
    'orders',
    ['a', 'b', 'c'].map((value) => ({ partition: 1, value })),
  )
  await kafka.admin().topics.deleteRecords({ topic: 'orders', partition: 1, offset: 1 })
  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 1, offset: 2 })
  const { target, mirror } = await startMirror(source.bootstrap)
  await mirror('promote')
  expect(await runOttla(['consume', 'orders', '-e', '-b', target.bootstrap])).toBe('b\nc\n')
  await using local = new Kafka({ brokers: [target.bootstrap] })
  expect(await local.admin().groups.committed('billing')).toMatchObject([{ partition: 1, offset: 2 }])
}, 200_000)

test('a source with SASL whose user may only read, and one with TLS', async () => {
  const source = await securedKafka('4.4.0', { settings: { 'super.users': 'User:ANONYMOUS' } })
  const { dir } = kept(source.target)
  await using kafka = new Kafka({ brokers: [source.plain] })
  await kafka.admin().topics.create('orders')
  await kafka.producer().send('orders', { value: 'a' })
  const acl = { resource: 'topic', name: 'orders', operation: 'read' } as const
  await kafka.admin().acls.create({ ...acl, principal: `User:${USER.username}` })
  const file = join(dir, 'source.properties')
  const login = `sasl.mechanism=PLAIN\nsasl.username=${USER.username}\nsasl.password=${USER.password}`
  writeFileSync(file, `bootstrap.servers=${source.sasl}\nsecurity.protocol=SASL_PLAINTEXT\n${login}`)
  const { mirror, reach } = await startMirror(source.sasl, '--from-config', file)
  const status = await reach('the mirror has the record', (one) => hasAll(one) && one.warnings.length > 0)
  expect(status).toMatchObject({
    problems: [],
    warnings: [expect.stringContaining('DESCRIBE_CONFIGS')],
    partitions: [{ end: 1 }],
  })

  const other = join(dir, 'tls.properties')
  writeFileSync(
    other,
    `bootstrap.servers=${source.tls}\nsecurity.protocol=SSL\nssl.ca.location=${join(dir, 'cert.pem')}`,
  )
  await mirror('update', '--from', source.tls, '--from-config', other)
  await mirror('promote')
  expect(await mirror('verify')).toMatch(/orders +0 +0 +1 +1 +0 +0 +ok/)
}, 200_000)
