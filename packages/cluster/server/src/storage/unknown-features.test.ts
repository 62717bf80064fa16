import { replaceWhole } from '@ottla/base'
import type { MetadataImage } from '@ottla/metadata'
import { expect, it } from 'vitest'
import { SimCluster } from '../cluster-tests/cluster.test-support.ts'
import type { NodeContext } from '../lifecycle/context.ts'
import { SimMachine } from '../node.test-support.ts'
import { refuseUnknownFeatures } from './unknown-features.ts'

const TIERING = { 'remote.log.storage.system.enable': 'true' }

it('rejects a broker whose properties ask for tiered storage without a store, before it writes a file', async () => {
  const machine = new SimMachine(1)
  await expect(machine.clock.drive(machine.start(TIERING))).rejects.toThrow('requires a store')
  expect(machine.disk.paths()).toEqual([])
})

it('rejects a broker without a store that has a replica of a tiered topic, and leaves its partitions as they are', async () => {
  const cluster = await SimCluster.format(
    1,
    new Map([
      [1, 'controller'],
      [2, 'broker'],
      [3, 'broker'],
    ]),
  )
  cluster.properties.set(1, TIERING)
  await cluster.startAll()
  const kafka = cluster.client()
  await cluster.clock.drive(kafka.admin().topics.create({ name: 'history', assignments: [[2]] }))
  await cluster.clock.drive(kafka.producer().send('history', { value: 'old' }))
  await cluster.stop(2)
  const tiered = { set: { 'remote.storage.enable': 'true' } }
  await cluster.clock.drive(kafka.admin().configs.change({ type: 'topic', name: 'history' }, tiered))
  await cluster.clock.drive(kafka.close())

  const disk = cluster.disk(2)
  const files = (): unknown[] =>
    disk
      .paths()
      .filter((path) => !/__cluster_metadata|metadata-checkpoint/.test(path))
      .sort()
      .map((path) => [path, disk.peek(path)?.toString('base64')])
  const before = files()
  await expect(cluster.clock.drive(cluster.start(2))).rejects.toThrow('remote.storage.enable=true (history)')
  expect(files()).toEqual(before)

  // A broker without such a replica may serve the other topics.
  await cluster.stop(3)
  await cluster.clock.drive(cluster.start(3))
  await cluster.stopAll()
})

it('stops a running broker without a store when one of its topics becomes tiered', async () => {
  const cluster = await SimCluster.format(
    1,
    new Map([
      [1, 'controller'],
      [2, 'broker'],
      [3, 'broker'],
    ]),
  )
  cluster.properties.set(1, TIERING)
  await cluster.startAll()
  const admin = cluster.client().admin()
  await cluster.clock.drive(admin.topics.create({ name: 'history', assignments: [[2]] }))
  const tiered = { set: { 'remote.storage.enable': 'true' } }
  void admin.configs.change({ type: 'topic', name: 'history' }, tiered).catch(() => {})
  await cluster.until(() => cluster.node(2).notHealthy() !== null)
  expect(cluster.node(2).notHealthy()).toContain('remote.storage.enable=true (history)')
  expect(cluster.node(3).notHealthy()).toBe(null)
})

it('rejects the directory of a broker that uses ZooKeeper, and leaves it as it is', async () => {
  const machine = new SimMachine(1)
  const meta = Buffer.from('version=0\nbroker.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n')
  await machine.clock.drive(machine.disk.makeDir('/kafka/orders-0'))
  await machine.clock.drive(replaceWhole(machine.disk, '/kafka/meta.properties', meta))
  await expect(machine.clock.drive(machine.start())).rejects.toThrow('keeps its metadata in ZooKeeper')
  expect(machine.disk.paths().map((path) => machine.disk.peek(path))).toEqual([meta])
})

it.for([
  ['mirror.version', 1],
  ['transaction.version', 3],
] as const)('rejects the feature %s at level %i', ([name, level]) => {
  const image = { features: { all: () => new Map([[name, level]]) } } as MetadataImage
  expect(() => refuseUnknownFeatures(image, {} as NodeContext)).toThrow(
    `${name} at level ${level}, which this release does not`,
  )
})
