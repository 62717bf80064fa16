// Tiered storage with real stores: in a cluster with Apache Kafka and Aiven's plug-in, and in MinIO. librdkafka reads.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { expect, onTestFinished, test } from 'vitest'
import { startMinio } from '../connect/servers/minio.ts'
import { BUCKET, KEY, SECRET } from '../harness/minio.ts'
import { runCommand, until } from '../harness/process.ts'
import { apacheKafka, localNodes, OTTLA } from '../harness/targets/local-nodes.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { aivenSettings } from '../harness/targets/tiering.ts'

const LIMIT_MS = 90_000
const KAFKA = apacheKafka('4.3.1')
const AT = { topic: 'history', partition: 0 }
const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '1000', 'min.insync.replicas': '1' }

class History {
  readonly kafka: Kafka
  readonly keys: string[] = []
  readonly #bootstrap: string

  constructor(bootstrap: string) {
    this.#bootstrap = bootstrap
    this.kafka = new Kafka({ brokers: bootstrap.split(',') })
    onTestFinished(() => this.kafka.close())
  }

  /** Commits, aborts and commits `count` records of 10 kB each, and waits until the leader's disk has none of them. */
  async tier(count = 150): Promise<void> {
    await using producer = this.kafka.producer({ transactionalId: 'writer' })
    for (const commits of [true, false, true]) {
      const keys = Array.from({ length: count }, (_, at) => (commits ? `key-${this.keys.length + at}` : 'aborted'))
      const transaction = await producer.beginTransaction()
      await Promise.all(
        keys.map((key) => transaction.send(AT.topic, { partition: 0, key, value: Buffer.alloc(10_000, key) })),
      )
      await (commits ? transaction.commit() : transaction.abort())
      if (commits) this.keys.push(...keys)
    }
    const isRemote = async () => (await this.offset('local-start')) === (await this.offset('end')) || undefined
    await until('all records are remote', LIMIT_MS, isRemote)
  }

  async offset(position: 'local-start' | 'end' | number): Promise<number> {
    return (await this.kafka.admin().offsets.list(AT, position))[0]!.offset
  }

  async check(): Promise<void> {
    const args = ['-C', '-b', this.#bootstrap, '-t', AT.topic, '-p', '0', '-e', '-f', '%k\n', '-X', 'check.crcs=true']
    const { stdout, stderr } = await runCommand('kcat', args)
    expect(stdout.trim().split('\n'), stderr).toEqual(this.keys)
  }

  async moveTo(broker: number): Promise<void> {
    const { replicas } = this.kafka.admin()
    await replicas.reassign({ ...AT, replicas: [broker] })
    await until(
      'the replica has moved',
      LIMIT_MS,
      async () => (await replicas.reassignments()).length === 0 || undefined,
    )
  }
}

test('Apache Kafka and Ottla share a bucket, a partition and a directory', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'interop-tiered-'))
  const root = join(dir, 'bucket')
  const settings = aivenSettings(root, 3)
  const nodes = await localNodes(dir, { program: KAFKA, features: ['--release-version', '4.3-IV0'], settings })
  onTestFinished(async () => {
    for (const node of nodes) await node.kill()
    rmSync(dir, { recursive: true })
  })
  await Promise.all(nodes.map((node) => node.start(node.id === 1 ? KAFKA : OTTLA)))
  const history = new History(nodes.map(({ address }) => address).join())
  const { topics } = history.kafka.admin()
  await topics.create({ name: AT.topic, assignments: [[1]], configs: { ...configs, 'segment.bytes': '1048576' } })
  await history.tier()
  const [laterMs, laterOffset] = [Date.now(), await history.offset('end')]

  // Each new replica begins with the epochs and the producers that the other program has uploaded.
  for (const broker of [2, 1]) {
    await history.moveTo(broker)
    await history.check()
    await history.tier()
    expect(await history.offset(laterMs)).toBe(laterOffset)
  }
  for (const program of [OTTLA, KAFKA]) {
    await nodes[0]!.stop()
    await nodes[0]!.start(program)
    await history.tier()
    await history.check()
  }

  const objects = () => readdirSync(root, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  const isMarker = ({ name }: { name: string }) => name.startsWith('ottla-store-')
  expect(objects().length).toBeGreaterThan(60)
  await history.moveTo(3)
  await topics.delete(AT.topic)
  await until('only the marker is left', LIMIT_MS, () => objects().every(isMarker) || undefined)
})

test('Ottla tiers into MinIO, and names a wrong bucket or key at its start', async () => {
  const minio = await startMinio()
  onTestFinished(() => minio.stop())
  const start = (bucket: string, secret: string) =>
    freshStart({
      'ottla.remote.storage': `s3://${bucket}/kafka?endpoint=${minio.url}`,
      'rsm.config.storage.aws.access.key.id': KEY,
      'rsm.config.storage.aws.secret.access.key': secret,
      'remote.log.manager.task.interval.ms': '500',
    })
  await expect(start('missing', SECRET)).rejects.toThrow(/for tiered storage: .*bucket/)
  await expect(start(BUCKET, 'wrong')).rejects.toThrow(/for tiered storage: .*key/)
  const ottla = await start(BUCKET, SECRET)
  onTestFinished(async () => {
    await ottla.kill()
    rmSync(ottla.dir, { recursive: true })
  })
  const history = new History(ottla.bootstrap)
  await history.kafka.admin().topics.create({ name: AT.topic, partitions: 1, configs })
  // The segment needs several parts.
  await history.tier(1000)
  await ottla.crash()
  await history.check()
  expect(minio.count('kafka')).toBeGreaterThanOrEqual(4)
  await history.kafka.admin().topics.delete(AT.topic)
  await until('only the marker is left', LIMIT_MS, () => minio.count('kafka') === 1 || undefined)
})
