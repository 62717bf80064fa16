/** The only replica of a partition is elected cleanly after a crash, if it can show that it is intact. */
import { type Logger, silentLogger } from '@ottla/base'
import { expect, it } from 'vitest'
import { SimCluster } from './cluster.test-support.ts'

async function startWithRecord(durability: string): Promise<SimCluster> {
  const cluster = await SimCluster.format(1, new Map([[1, 'broker,controller']]), { 'ottla.durability': durability })
  const { clock } = cluster
  await cluster.startAll()
  await clock.drive(cluster.client().admin().topics.create({ name: 'orders', partitions: 1 }))
  await clock.drive(cluster.client().producer().send('orders', { value: 'a' }))
  return cluster
}

/** Resolves to the number of warnings about unclean elections after a power loss and `damage`. */
async function crashAndRestart(durability: string, damage: (paths: string[]) => string[] = () => []): Promise<number> {
  const cluster = await startWithRecord(durability)
  cluster.kill(1)
  const disk = cluster.disk(1)
  disk.powerCut({ writes: 'none' })
  for (const path of damage(disk.paths())) disk.deleteAtRest(path)
  return await countUncleanElections(cluster, () => cluster.startAll())
}

async function countUncleanElections(cluster: SimCluster, restart: () => Promise<unknown>): Promise<number> {
  const messages: string[] = []
  const logger: Logger = {
    ...silentLogger,
    enabled: () => true,
    log: (_level, message) => void messages.push(message),
    child: () => logger,
  }
  cluster.logger = logger
  await restart()
  await cluster.until(() => cluster.leaderOf('orders') === 1)
  return messages.filter((message) => message.includes('unclean election')).length
}

it('a node that flushed every record is elected cleanly', async () => {
  expect(await crashAndRestart('fsync')).toBe(0)
})

it('a node that has gained an empty directory is elected cleanly', async () => {
  const cluster = await startWithRecord('fsync')
  expect(await countUncleanElections(cluster, () => cluster.addLogDir(1, '/second'))).toBe(0)
})

it('a node that did not flush is elected uncleanly', async () => {
  expect(await crashAndRestart('os')).toBe(1)
})

it.each(['.wal', '.ottla_flushed'])('a node that has lost its %s file is elected uncleanly', async (suffix) => {
  expect(await crashAndRestart('fsync', (paths) => paths.filter((path) => path.endsWith(suffix)))).toBe(1)
})
