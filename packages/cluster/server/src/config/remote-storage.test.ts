import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@ottla/base'
import { NodeClock } from '@ottla/io-node'
import { BrokerConfig } from '@ottla/metadata'
import { AT, TieredCluster } from '@ottla/tiering/test-support'
import { expect, it, onTestFinished } from 'vitest'
import type { NodeWorld } from '../node-options.ts'
import { checkStore } from '../storage/remote-storage.ts'
import { devProperties } from './dev-properties.ts'
import { type RemoteStorage, remoteStorageOf } from './remote-storage.ts'

function read(config: Record<string, string>): RemoteStorage | null {
  return remoteStorageOf(new BrokerConfig(devProperties({ logDir: '/kafka', kafkaPort: 9092, config })))
}

const AIVEN = {
  'remote.log.storage.system.enable': 'true',
  'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
  'remote.log.storage.manager.class.path': '/opt/plugin/*',
  'rsm.config.chunk.size': '4194304',
  'rsm.config.key.prefix': 'prod/',
  'rsm.config.fetch.chunk.cache.size': '1000000',
  'rsm.config.storage.backend.class': 'io.aiven.kafka.tieredstorage.storage.s3.S3Storage',
  'rsm.config.storage.s3.bucket.name': 'lake',
  'rsm.config.storage.s3.region': 'eu-west-1',
}

it.each([true, false])('passes storage.aws.checksum.check.enabled=%s to the store', (checksums) => {
  const config = { ...AIVEN, 'rsm.config.storage.aws.checksum.check.enabled': String(checksums) }
  expect(read(config)!.options).toMatchObject({ checksums })
})

it("finds the same keys with one setting and with those of Aiven's plug-in", () => {
  const settings = { keyPrefix: 'prod/' }
  expect(read(AIVEN)).toMatchObject({ url: 's3://lake', options: { region: 'eu-west-1' }, settings })
  expect(read({ 'ottla.remote.storage': 's3://lake/prod' })).toMatchObject({ url: 's3://lake', settings })
  expect(read({ 'ottla.remote.storage': 's3://lake/prod/?region=x' })).toMatchObject({
    url: 's3://lake?region=x',
    settings,
  })
  expect(read({ 'ottla.remote.storage': 's3://lake/?region=x' })).toMatchObject({ settings: { keyPrefix: '' } })
  expect(read({})).toBe(null)
})

it.for([
  ['rsm.config.compression.enabled', 'true', 'does not compress'],
  ['rsm.config.encryption.enabled', 'true', 'does not compress or encrypt'],
  ['rsm.config.storage.s3.regoin', 'x', 'does not support rsm.config.storage.s3.regoin'],
  ['rsm.config.storage.backend.class', 'io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage', 'S3Storage'],
  ['rsm.config.storage.s3.bucket.name', '', 'is missing'],
  ['rsm.config.chunk.size', '4MB', 'expected an integer'],
  ['remote.log.storage.manager.class.name', 'com.example.Hdfs', 'cannot run'],
  ['rlmm.config.remote.log.metadata.topic.partitions', '3', 'not a known key'],
  ['ottla.remote.storage', '/mnt/cold', 'both specify a store'],
] as const)('rejects %s=%s', ([key, value, message]) => {
  expect(() => read({ ...AIVEN, [key]: value })).toThrow(message)
})

it('reports a wrong store at startup, unless the cluster needs the broker for its tiered topics', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-store-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const logged = Promise.withResolvers<string>()
  const logger = { ...silentLogger, log: (_: string, message: string) => logged.resolve(message) }
  const world = { clock: new NodeClock(), logger } as unknown as NodeWorld
  await checkStore(world, read({ 'ottla.remote.storage': dir })!, false)
  expect(readdirSync(dir, { withFileTypes: true }).filter((one) => one.isFile())).toEqual([])
  writeFileSync(join(dir, 'file'), '')
  const wrong = read({ 'ottla.remote.storage': join(dir, 'file', 'cold') })!
  await expect(checkStore(world, wrong, false)).rejects.toThrow('failed to open the object store for tiered storage')
  await checkStore(world, wrong, true)
  expect(await logged.promise).toContain('failed to open the object store')
})

it('shows no key of the store to clients', async () => {
  const t = await TieredCluster.start({ properties: { 'rsm.config.storage.aws.secret.access.key': 'sesame' } })
  const described = JSON.stringify(await t.run(t.admin.configs.describe({ type: 'broker', name: '1' })))
  expect(described).toContain('remote.log.storage.system.enable')
  expect(described).not.toContain('sesame')
})

it('uploads nothing into a marked store that lacks the earlier segments', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(3)
  await t.allRemote()
  const objects = new Map(t.bucket.objects)
  const writeIntoEmptyStore = async (): Promise<string[]> => {
    for (const key of t.keys('')) t.bucket.objects.delete(key)
    await t.restart(1)
    const later = await t.write(1)
    await t.pass(10_000)
    expect(t.keys()).toEqual([])
    expect(t.metric('RemoteCopyErrorsPerSec')).toBeGreaterThan(0)
    return later
  }
  written.push(...(await writeIntoEmptyStore()))
  // One lost object does not stop the uploads.
  const lost = [...objects.keys()].findLast((key) => key.endsWith('.rsm-manifest'))!
  for (const [key, bytes] of objects) {
    if (key !== lost) t.bucket.objects.set(key, bytes)
  }
  await t.allRemote()
  t.bucket.objects.set(lost, objects.get(lost)!)
  expect(await t.read()).toEqual(written)

  const kept = await writeIntoEmptyStore()
  await t.run(t.admin.topics.deleteRecords({ ...AT, offset: 12 }))
  await t.allRemote()
  expect(await t.read()).toEqual(kept)
})
