/** The only replica's disk is given up, and the log continues after its remote segments. Then the disk returns. */
import { expect, it } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

it.for([0, 1])('after %i newer segments, a returned disk replaces only a log without records', async (segments) => {
  const t = await TieredCluster.start()
  const { cluster } = t
  const restartWith = async (logDirs: string): Promise<void> => {
    await cluster.stop(1)
    cluster.properties.set(1, { ...cluster.properties.get(1), 'log.dirs': logDirs })
    await t.run(cluster.start(1))
    await t.pass(10_000)
  }
  await cluster.addLogDir(1, '/second')
  const { logs } = cluster.node(1).broker.replicas
  logs.place(AT, logs.dirs[1]!)
  const uploaded = await t.write(2)
  await t.allRemote()
  expect(t.log().dir).toBe('/second/history-0')
  await t.set({ 'segment.ms': '600000' })
  await t.run(t.producer.send(AT.topic, { value: 'local' }))

  await restartWith('/kafka')
  expect(cluster.leaderOf(AT.topic)).toBe(-1)
  await t.run(t.admin.replicas.electLeaders('unclean', [AT]))
  await t.pass(10_000)
  await t.set({ 'segment.ms': '1000' })
  const newer = await t.write(segments)
  await t.allRemote()
  await restartWith('/kafka,/second')
  expect(await t.read()).toEqual([...uploaded, ...(segments === 0 ? ['6:local'] : newer)])
  expect(await t.problems()).toHaveLength(segments)
})
