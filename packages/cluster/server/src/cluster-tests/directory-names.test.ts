/** Requests and configs may spell the path of a log directory in several ways. */
import { BrokerConfig } from '@ottla/metadata'
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

it('describes, moves to and cordons a directory regardless of redundant slashes', async () => {
  const cluster = await SimCluster.format(1, new Map<number, Roles>([[1, 'broker,controller']]))
  const { clock } = cluster
  await cluster.startAll()
  await cluster.addLogDir(1, '/second')
  await cluster.stop(1)
  cluster.properties.set(1, { 'log.dirs': '/kafka/,/./second//', 'metadata.log.dir': '/kafka' })
  await clock.drive(cluster.start(1))
  const admin = cluster.client().admin()
  const directories = await clock.drive(admin.cluster.logDirectories(1))
  expect(directories.map(({ path }) => path)).toEqual(['/kafka', '/second'])

  const dirOf = (partition: number) => cluster.node(1).broker.replicas.logs.dirOf('orders', partition)?.path
  const broker = { type: 'broker', name: '1' } as const
  await clock.drive(admin.configs.change(broker, { set: { 'cordoned.log.dirs': '/second/' } }))
  await clock.drive(admin.topics.create({ name: 'orders', partitions: 2 }))
  expect([dirOf(0), dirOf(1)]).toEqual(['/kafka', '/kafka'])
  const refused = admin.replicas.moveToDirectory(1, '/second', [{ topic: 'orders', partition: 0 }])
  await expect(clock.drive(refused)).rejects.toThrow('INVALID_REPLICA_ASSIGNMENT')
  await clock.drive(admin.configs.change(broker, { set: { 'cordoned.log.dirs': '' } }))
  for (const [partition, path] of ['/second', '/second/'].entries()) {
    await clock.drive(admin.replicas.moveToDirectory(1, path, [{ topic: 'orders', partition }]))
    await cluster.until(() => dirOf(partition) === '/second')
  }
})

it.for([
  ['data', '/srv/data'],
  ['./data/', '/srv/data'],
  ['.', '/srv'],
  ['link/../data', '/srv/link/../data'],
  ['/', '/'],
  ['//server/share/', '//server/share'],
  ['C:\\kafka', 'C:\\kafka'],
] as const)('resolves log.dirs=%s to %s, also in a derived config', ([written, resolved]) => {
  const properties = new Map([
    ['process.roles', 'broker'],
    ['node.id', '1'],
    ['controller.listener.names', 'CONTROLLER'],
    ['controller.quorum.voters', '9@node9:9093'],
    ['log.dirs', written],
  ])
  const config = new BrokerConfig(properties, '/srv').withOverrides(new Map([['broker.rack', 'a']]))
  expect([config.logDirs, config.metadataLogDir]).toEqual([[resolved], resolved])
})
