/** `kafka-metadata-quorum describe`. */
import { formatAddress, ZERO_UUID } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import type { Quorum, QuorumReplica } from '@ottla/client'
import { describeQuorum } from '../commands/cluster-controllers.ts'
import { alignColumns, CONNECTION_OPTIONS, printLine, type Tool, withCluster, words } from './tool.ts'

export const metadataQuorum: Tool = {
  description: 'describes the controller quorum. `ottla cluster add-controller` and `remove-controller` change it',
  commands: ['describe'],
  flags: ['status', 'replication', 'human-readable'],
  values: CONNECTION_OPTIONS,
  run: async (options) => {
    options.action(['describe'])
    const report = options.action(['status', 'replication'])
    options.needs('human-readable', ['replication'])
    await withCluster(options, async (kafka) => {
      const quorum = await describeQuorum(kafka)
      // A leader that is removing itself is already an observer.
      const leader = [...quorum.voters, ...quorum.observers].find(({ nodeId }) => nodeId === quorum.leaderId)!
      if (report === 'status') printStatus((await kafka.admin().cluster.describe()).clusterId, quorum, leader)
      else printReplication(quorum, leader, options.has('human-readable'))
    })
  },
}

function printStatus(clusterId: string, quorum: Quorum, leader: QuorumReplica): void {
  const slowest = quorum.voters.reduce((min, voter) => (voter.endOffset < min.endOffset ? voter : min), leader)
  const fields = {
    ClusterId: clusterId,
    LeaderId: quorum.leaderId,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: leader.endOffset - slowest.endOffset,
    MaxFollowerLagTimeMs:
      leader.lastCaughtUp === null || slowest.lastCaughtUp === null ? -1 : leader.lastCaughtUp - slowest.lastCaughtUp,
    CurrentVoters: `[${quorum.voters.map(formatReplica).join(', ')}]`,
    CurrentObservers: `[${quorum.observers.map(formatReplica).join(', ')}]`,
  }
  for (const [name, value] of Object.entries(fields)) printLine(alignColumns([`${name}:`, value], [23]))
}

function formatReplica({ nodeId, directoryId, endpoints }: QuorumReplica): string {
  const fields = [`"id": ${nodeId}`]
  if (directoryId !== ZERO_UUID) fields.push(`"directoryId": "${directoryId}"`)
  const urls = endpoints.map((endpoint) => `"${endpoint.name}://${formatAddress(endpoint)}"`)
  if (urls.length > 0) fields.push(`"endpoints": [${urls.join(', ')}]`)
  return `{${fields.join(', ')}}`
}

function printReplication({ voters, observers }: Quorum, leader: QuorumReplica, isRelative: boolean): void {
  const time = (ms: number | null): string | number =>
    ms !== null && isRelative ? `${Date.now() - ms} ms ago` : (ms ?? -1)
  const rowOf = (
    { nodeId, directoryId, endOffset, lastFetch, lastCaughtUp }: QuorumReplica,
    status: string,
  ): string[] =>
    [nodeId, directoryId, endOffset, leader.endOffset - endOffset, time(lastFetch), time(lastCaughtUp), status].map(
      String,
    )
  const header = words('NodeId DirectoryId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status')
  const rows = [
    header,
    rowOf(leader, 'Leader'),
    ...voters.filter((voter) => voter !== leader).map((voter) => rowOf(voter, 'Follower')),
    ...observers.map((observer) => rowOf(observer, 'Observer')),
  ]
  const widths = header.map((_, column) => maxOf(rows.map((row) => row[column]!.length)))
  for (const row of rows) printLine(row.map((cell, column) => `${cell.padEnd(widths[column]!)}\t`).join(''))
}
