// A backup of Apache Kafka goes to MinIO, and comes back in Ottla.
import { rmSync } from 'node:fs'
import { Kafka } from '@ottla/client'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { BUCKET, KEY, SECRET, startMinioServer } from '../harness/minio.ts'
import { until } from '../harness/process.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshStart, runOttla } from '../harness/targets/ottla.ts'
import type { Target } from '../harness/targets/target.ts'

const LIMIT_MS = 90_000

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

test('Apache Kafka 4.4.0 is restored into Ottla, and a group of Java goes on', async () => {
  const minio = await startMinioServer()
  onTestFinished(() => minio.stop())
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv('AWS_ACCESS_KEY_ID', KEY)
  const backup = (command: string, at: Target, bucket = BUCKET) =>
    runOttla(['backup', command, `s3://${bucket}/prod?endpoint=${minio.url}`, '-b', at.bootstrap])
  const source = kept(await freshKafka('4.4.0', { 'log.cleaner.backoff.ms': '200' }))
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'wrong')
  await expect(backup('create', source)).rejects.toThrow(/secret/i)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', SECRET)
  await expect(backup('create', source, 'wrong')).rejects.toThrow(/does not exist/)

  const java = javaAt(source.bootstrap)
  await java.call('createTopic', { topic: 'orders', partitions: 1 })
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' }
  await java.call('createTopic', { topic: 'prices', partitions: 1, configs })
  const firstPrice = async (driver: Driver) =>
    (await driver.call('consume', { topic: 'prices', partition: 0, from: { at: 'start' }, count: 1 })).records[0]!
  await java.call('produce', { topic: 'prices', records: ['a', 'b'].map((key) => ({ key, value: key })) })
  await until('the source compacts', LIMIT_MS, async () => {
    await java.call('produce', { topic: 'prices', records: [{ key: 'a', value: 'new' }] })
    return (await firstPrice(java)).offset > 0 ? true : undefined
  })
  for (const compression of ['none', 'zstd']) {
    await java.call('produce', {
      topic: 'orders',
      partition: 0,
      compression,
      idempotent: true,
      generate: { count: 20, prefix: compression },
    })
  }
  await backup('create', source)
  for (const end of ['commit', 'abort', 'open']) {
    await java.call('begin', {
      producer: 'p',
      transactionalId: 't',
      topic: 'orders',
      records: [{ key: null, value: end }],
    })
    const offset = { group: 'billing', topic: 'orders', offset: end === 'commit' ? 39 : 41 }
    if (end !== 'open') await java.call('end', { producer: 'p', commit: end === 'commit', offset })
  }
  await backup('create', source)
  await runOttla(['topic', 'delete', 'orders', 'prices', '--yes', '-b', source.bootstrap])
  await runOttla(['backup', 'verify', `s3://${BUCKET}/prod?endpoint=${minio.url}`])
  await expect(backup('restore', source)).rejects.toThrow('must be Ottla')
  await source.kill()

  const target = kept(await freshStart({}, 'AAAAAAAAAAAAAAAAAAAAAg'))
  await backup('restore', target)
  const reader = javaAt(target.bootstrap)
  expect(await firstPrice(reader)).toMatchObject({ offset: 1, value: 'b' })
  await using kafka = new Kafka({ brokers: [target.bootstrap] })
  // The open transaction has got its marker.
  expect(await kafka.admin().offsets.list('orders', 'end', { isolation: 'committed' })).toMatchObject([{ offset: 46 }])
  await reader.call('produce', {
    topic: 'orders',
    partition: 0,
    idempotent: true,
    generate: { count: 1, prefix: 'new' },
  })
  await reader.call('join', { member: 'm', group: 'billing', topic: 'orders', sessionTimeoutMs: 10_000, commit: true })
  const values = await until('the group reads the new record', LIMIT_MS, async () => {
    const read = (await reader.call('status', { member: 'm' })).values
    return read.includes('new0') ? read : undefined
  })
  // This group reads aborted records too.
  expect(values).toEqual(['zstd19', 'commit', 'abort', 'open', 'new0'])
  const committed = await reader.call('consume', {
    topic: 'orders',
    partition: 0,
    from: { at: 'offset', offset: 40 },
    count: 2,
    isolation: 'read_committed',
  })
  expect(committed.records.map(({ value }) => value)).toEqual(['commit', 'new0'])
}, 400_000)
