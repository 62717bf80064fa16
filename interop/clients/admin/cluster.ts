// The cluster, its directories and its replicas. `interop/clients/broker-faults.test.ts` moves replicas between
// brokers.
import { DescribeLogDirsRequestType } from '@ottla/protocol'
import { until } from '../../harness/process.ts'
import { expectPartial, refused, type StagedChecks } from './stage.ts'

export const clusterChecks: StagedChecks = {
  'the cluster, its controllers and its features': async ({ admin: { cluster } }) => {
    expectPartial(await cluster.describe(), { clusterId: 'AAAAAAAAAAAAAAAAAAAAAQ', controllerId: 1 })
    expectPartial((await cluster.describe()).brokers, [{ id: 1, rack: null, isFenced: false }])
    const quorum = await cluster.quorum()
    expectPartial(quorum, { leaderId: 1, observers: [] })
    expectPartial(quorum.voters, [{ nodeId: 1 }])
    if (!(quorum.highWatermark > 0)) throw new Error(`the high watermark is ${quorum.highWatermark}`)
    const level = async (): Promise<number> =>
      (await cluster.features()).find(({ name }) => name === 'metadata.version')!.level
    const before = await level()
    if (!(before > 1)) throw new Error(`metadata.version is ${before}`)
    await cluster.updateFeatures({ 'metadata.version': before }, { validateOnly: true })
    expectPartial(await level(), before)
    await refused(cluster.updateFeatures({ 'metadata.version': 1000 }), 'INVALID_UPDATE_VERSION')
  },

  'changes of voters that the quorum refuses': async ({ admin: { cluster } }) => {
    const [voter] = (await cluster.quorum()).voters
    const isDynamic = (await cluster.features()).some(({ name, level }) => name === 'kraft.version' && level > 0)
    await refused(cluster.addVoter(voter!), isDynamic ? 'DUPLICATE_VOTER' : 'UNSUPPORTED_VERSION')
    const stranger = { nodeId: 9, directoryId: 'ZuH1bTDpQdGRAxe4S5-sdw' }
    await refused(cluster.removeVoter(stranger), isDynamic ? 'VOTER_NOT_FOUND' : 'UNSUPPORTED_VERSION')
  },

  'a broker that is not registered cannot be unregistered': async ({ admin: { cluster } }) => {
    await refused(cluster.unregisterBroker(9), 'BROKER_ID_NOT_REGISTERED')
  },

  'log directories': async ({ admin: { cluster, replicas, topics }, logDirs }) => {
    await topics.create('stored')
    const at = async (): Promise<string | undefined> =>
      (await cluster.logDirectories(1)).find(({ replicas: all }) =>
        all.some(({ topic, isFuture }) => topic === 'stored' && !isFuture),
      )?.path
    const found = await cluster.logDirectories()
    expectPartial(found.map(({ path }) => path).sort(), logDirs)
    for (const { totalBytes, usableBytes, error } of found) {
      if (error !== null || !(totalBytes! > usableBytes! && usableBytes! > 0)) throw new Error(JSON.stringify(found))
    }
    const from = await at()
    const { results } = await cluster.describeLogDirs(1, () => DescribeLogDirsRequestType.create({ topics: null }), {})
    expectPartial(results.map(({ logDir }) => logDir).sort(), logDirs)
    const other = logDirs.find((path) => path !== from)!
    expectPartial(await replicas.moveToDirectory(1, other, { topic: 'stored', partition: 0 }), [{ topic: 'stored' }])
    await until('the replica has moved', 30_000, async () => ((await at()) === other ? true : undefined))
    await refused(replicas.moveToDirectory(1, '/nowhere', { topic: 'stored', partition: 0 }), 'LOG_DIR_NOT_FOUND')
  },

  'elections and moves that change nothing': async ({ admin: { replicas, topics } }) => {
    await topics.create('still')
    const still = { topic: 'still', partition: 0 }
    expectPartial(await replicas.electLeaders('preferred', 'still'), [])
    expectPartial(await replicas.reassign({ ...still, replicas: [1] }), [still])
    expectPartial(await replicas.reassignments(), [])
    await refused(replicas.reassign({ ...still, replicas: null }), 'NO_REASSIGNMENT_IN_PROGRESS')
    await refused(replicas.reassign({ ...still, replicas: [9] }), 'INVALID_REPLICA_ASSIGNMENT')
  },
}
