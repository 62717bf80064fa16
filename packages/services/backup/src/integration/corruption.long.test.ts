/** Corrupt and forged backup files. `HOSTILE_SEEDS=100..199` runs other seeds. */
import { BackupError, verifyBackup } from '@ottla/backup'
import { crc32c } from '@ottla/base'
import { KafkaError } from '@ottla/client'
import { SimRandom } from '@ottla/io-sim'
import { forgeBatches, forgeField } from '@ottla/server/test-support'
import { beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { serializeObject } from '../archive.ts'
import type { Run } from '../format.ts'
import { Site, WITH_ACLS } from './backup.test-support.ts'

const [first = 1, last = first] = (process.env['HOSTILE_SEEDS'] ?? '1..40').split('..').map(Number)
let site: Site
let intact: ReadonlyMap<string, Buffer>

beforeAll(async () => {
  site = await Site.start(1, WITH_ACLS)
  const admin = site.kafka.admin()
  await site.run(admin.topics.create({ name: 'orders', partitions: 1, configs: { 'cleanup.policy': 'compact' } }))
  await site.run(admin.acls.create({ resource: 'topic', name: 'orders', principal: 'User:a', operation: 'read' }))
  const producer = site.kafka.producer({ transactionalId: 't', compression: 'gzip' })
  for (const offset of [1, 2]) {
    await site.write('orders', ['a=1', 'b=2'])
    await site.run(producer.transact((transaction) => transaction.send('orders', { key: 'c', value: '3' })))
    await site.run(admin.groups.commit('billing', { topic: 'orders', partition: 0, offset }))
    await site.backUp()
  }
  await site.destroy(site.source)
  intact = new Map(site.bucket.objects)
})

beforeEach(() => {
  for (const [key, bytes] of intact) site.bucket.objects.set(key, bytes)
})

/** Any other kind of error is a crash. */
function problemOf(error: unknown): string {
  if (error instanceof BackupError || error instanceof KafkaError) return error.message
  throw error
}

function verify(): Promise<string[]> {
  return site.run(
    verifyBackup(site.store, site.source.cluster.clock).then(
      ({ problems }) => problems,
      (error: unknown) => [problemOf(error)],
    ),
  )
}

describe.for(Array.from({ length: last - first + 1 }, (_, n) => first + n))('seed %i', (seed) => {
  it('verify detects a flipped bit or a truncated file', async () => {
    const random = new SimRandom(seed)
    const key = random.pick([...intact.keys()])
    const bytes = Buffer.from(intact.get(key)!)
    const position = random.below(bytes.length)
    bytes[position]! ^= 1 << random.below(8)
    site.bucket.objects.set(key, random.chance(0.5) ? bytes : bytes.subarray(0, position))
    expect(await verify(), `${key} at ${position}`).not.toEqual([])
  })

  it('a forged file with valid checksums crashes neither the tools nor the target', async () => {
    const random = new SimRandom(seed)
    const key = random.pick(site.keys('runs/'))
    const run = JSON.parse(intact.get(key)!.toString().split('\n')[1]!) as Run
    if (random.chance(0.5)) {
      forgeField(run, random)
    } else {
      const chunk = random.pick(run.topics.flatMap(({ partitions }) => partitions.flatMap(({ chunks }) => chunks)))
      const forged = forgeBatches(intact.get(chunk.key)!, random)
      site.bucket.objects.set(chunk.key, forged)
      Object.assign(chunk, { crc32c: crc32c(forged) })
    }
    site.bucket.objects.set(key, serializeObject(run))
    await verify()
    const target = await site.newCluster(1, WITH_ACLS)
    const { cluster, kafka } = target
    const id = target.ids[0]!
    try {
      await site.restore(kafka).catch(problemOf)
      expect(cluster.node(id).notHealthy()).toBeNull()
      cluster.kill(id)
      await cluster.startAll()
      await site.write('own', ['a'], kafka)
    } finally {
      await site.destroy(target)
    }
  })
})
