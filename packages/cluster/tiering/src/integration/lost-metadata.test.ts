import { replaceWhole } from '@ottla/base'
import { REMOTE_LOG_METADATA_TOPIC } from '@ottla/base/system-topics'
import { describe, expect, it } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

const CONTROLLER = 9
const NODES = [1, 2, 3, CONTROLLER]
const METADATA_DIR = '/kafka/__cluster_metadata-0'

async function tieringProblems(t: TieredCluster): Promise<string[]> {
  const problems = (await t.problems()).filter(({ problem }) => problem === 'tiered storage')
  return problems.map(({ subject, details }) => `${subject} ${details}`)
}

/** Runs `change`, and then restarts the cluster with its earlier metadata. */
async function forgetChanges(t: TieredCluster, change: () => Promise<void>): Promise<void> {
  for (const id of NODES) await t.cluster.stop(id)
  const disk = t.cluster.disk(CONTROLLER)
  const stale = disk.clone()
  await t.cluster.startAll()
  await change()
  for (const id of NODES) await t.cluster.stop(id)
  for (const id of NODES) await t.run(t.cluster.disk(id).removeDir(METADATA_DIR))
  await t.run(disk.makeDir(METADATA_DIR))
  for (const path of stale.paths()) await t.run(replaceWhole(disk, path, stale.peek(path)!))
  await t.cluster.startAll()
}

it('says how to get the remote records back if the controller has forgotten that a topic is tiered', async () => {
  const t = await TieredCluster.start()
  await t.pass(2000)
  await t.run(t.admin.topics.delete(AT.topic))
  await t.create([1], { 'remote.storage.enable': 'false' })
  const written = await t.write(2)
  await forgetChanges(t, async () => {
    await t.set({ 'remote.storage.enable': 'true' })
    await t.allRemote()
  })
  await t.pass(5000)
  expect(await tieringProblems(t)).toEqual([expect.stringContaining('remote.storage.enable=true')])
  await t.set({ 'remote.storage.enable': 'true' })
  await t.pass(5000)
  expect(await t.read()).toEqual(written)
  expect(await tieringProblems(t)).toEqual([])
})

describe('a topic that the cluster metadata lacks', () => {
  it('keeps its segments, and is reported, if the controller has forgotten it', async () => {
    const t = await TieredCluster.start()
    await t.pass(2000)
    await t.run(t.admin.topics.delete(AT.topic))
    await forgetChanges(t, async () => {
      await t.create([1])
      await t.write(2)
      await t.allRemote()
    })
    await t.pass(150_000)
    expect(t.keys('')).toHaveLength(6)
    expect(await tieringProblems(t)).toEqual([expect.stringContaining('segments of history-0')])
    for (const key of t.keys('')) t.bucket.objects.delete(key)
    await t.pass(2000)
    expect(await tieringProblems(t)).toEqual([])
  })

  it('loses its segments if it was deleted just before all nodes crashed', async () => {
    const t = await TieredCluster.start()
    await t.write(2)
    await t.allRemote()
    t.cluster.kill(1)
    await t.run(t.admin.topics.delete(AT.topic))
    for (const id of [2, 3, CONTROLLER]) t.cluster.kill(id)
    await t.cluster.startAll()
    await t.pass(80_000)
    expect(t.keys('')).toEqual([])
  })
})

describe('after a loss of segment metadata', () => {
  async function setUp(whileStopped: (t: TieredCluster) => void = () => {}) {
    const t = await TieredCluster.start({ properties: { 'offsets.topic.num.partitions': '1' } })
    const written = await t.write(1)
    await t.restart(1)
    written.push(...(await t.write(2)))
    await t.allRemote()
    await t.run(t.admin.topics.deleteRecords({ topic: REMOTE_LOG_METADATA_TOPIC, partition: 0, offset: 5 }))
    for (const id of NODES) await t.cluster.stop(id)
    whileStopped(t)
    await t.cluster.startAll()
    await t.pass(5000)
    return { t, written }
  }

  it('reports the gap until the leader has restored the metadata from the manifests', async () => {
    const { t, written } = await setUp(({ bucket }) => (bucket.fault = () => 'fail'))
    expect(await tieringProblems(t)).toEqual([expect.stringMatching(/^history-0 .* offsets 0-8/)])
    t.bucket.heal()
    expect(await t.read()).toEqual(written)
    await t.pass(1000)
    expect(await t.problems()).toEqual([])

    t.bucket.calls.list = 0
    await t.restart(1)
    expect(await t.read()).toEqual(written)
    await t.pass(2000)
    // Only the new leader's check of its segments.
    expect(t.bucket.calls.list).toBe(1)
  })

  it.for(['restore', 'trim'])('fails reads of a segment with an invalid manifest, until a %s', async (remedy) => {
    let restore = (): unknown => null
    const { t, written } = await setUp((stopped) => {
      const { objects } = stopped.bucket
      const key = stopped.keys('.rsm-manifest')[1]!
      const manifest = objects.get(key)!
      objects.set(key, Buffer.from(String(manifest).replace('"endOffset":5', '"endOffset":"5"')))
      restore = () => objects.set(key, manifest)
    })
    expect(await tieringProblems(t)).toEqual([expect.stringMatching(/offsets 3-5.*trim history -p 0 --before 6/)])
    await expect(t.read()).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
    expect(await t.read(6)).toEqual(written.slice(6))
    expect(t.keys('')).toHaveLength(9)
    if (remedy === 'restore') restore()
    else await t.run(t.admin.topics.deleteRecords({ ...AT, offset: 6 }))
    await t.pass(2000)
    expect(await t.problems()).toEqual([])
    expect(await t.read()).toEqual(written.slice(remedy === 'restore' ? 0 : 6))
  })
})
