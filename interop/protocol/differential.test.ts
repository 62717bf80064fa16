// Sends the same requests to Apache Kafka and to another server, and compares the responses field by field.
// With INTEROP_SERVER=4.4.0 it compares Apache Kafka with itself. If this finds a difference, normalise.ts lacks a
// rule.

import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { askedServer, seed, sized } from '../harness/options.ts'
import { outsideStart } from '../harness/process.ts'
import { formatKafka, startKafka } from '../harness/targets/kafka.ts'
import { formatOttla, startOttla } from '../harness/targets/ottla.ts'
import { combinedProperties } from '../harness/targets/properties.ts'
import type { Target } from '../harness/targets/target.ts'
import { allowed } from './differential/allowed.ts'
import { brokerConfigs } from './differential/cases/broker-configs.ts'
import * as configValues from './differential/cases/config-values.ts'
import * as configs from './differential/cases/configs.ts'
import { connections } from './differential/cases/connections.ts'
import { fetchLives } from './differential/cases/fetch-lives.ts'
import * as frames from './differential/cases/frames.ts'
import { groupLives } from './differential/cases/group-lives.ts'
import * as groups from './differential/cases/groups.ts'
import { heartbeatGroups } from './differential/cases/heartbeat-groups.ts'
import * as hostile from './differential/cases/hostile.ts'
import { hostileFrames } from './differential/cases/hostile-frames.ts'
import { mutations } from './differential/cases/mutations.ts'
import { produceLives } from './differential/cases/produce-lives.ts'
import { quotas } from './differential/cases/quotas.ts'
import { random } from './differential/cases/random.ts'
import * as records from './differential/cases/records.ts'
import { streamsGroups } from './differential/cases/streams-groups.ts'
import { telemetry } from './differential/cases/telemetry.ts'
import * as topics from './differential/cases/topics.ts'
import { transactions } from './differential/cases/transactions.ts'
import { Coverage } from './differential/coverage.ts'
import type { Plain } from './differential/message.ts'
import { Names } from './differential/normalise.ts'
import { apiKey, type Conversation, type Offered, Talk, type Transcript } from './differential/talk.ts'
import { writeResults } from './results.ts'

const extras = process.env['DIFFERENTIAL']?.split(',') ?? []
const options = {
  texts: extras.includes('texts'),
  ordered: extras.includes('ordered'),
  coverage: extras.includes('coverage'),
}
const OTHER = askedServer === '4.4.0' ? 'kafka' : 'ottla'

const conversations: readonly Conversation[] = [
  frames.apiVersions,
  frames.frames,
  hostileFrames,
  connections,
  topics.metadata,
  // Run this before another test creates `__consumer_offsets` with a different number of partitions.
  groups.findCoordinator,
  topics.createTopics,
  topics.createPartitions,
  topics.deleteTopics,
  topics.describe,
  topics.deleteRecords,
  records.produce,
  records.fetch,
  records.listOffsets,
  records.producerIds,
  hostile.hostileBatches,
  hostile.hostileTimes,
  hostile.hostileSizes,
  groups.classic,
  groups.offsets,
  groups.groupAdmin,
  configs.describeConfigs,
  configs.incremental,
  configs.alter,
  brokerConfigs,
  quotas,
  telemetry,
  produceLives,
  fetchLives,
  groupLives,
  streamsGroups,
  transactions,
  configValues.topicConfigValues,
  configValues.brokerConfigValues,
  configValues.groupConfigValues,
  random(seed, sized(1000, 10_000)),
  mutations('data', [
    'Produce',
    'Fetch',
    'ListOffsets',
    'OffsetForLeaderEpoch',
    'DeleteRecords',
    'InitProducerId',
    'DescribeProducers',
  ]),
  mutations('groups', [
    'OffsetCommit',
    'OffsetFetch',
    'OffsetDelete',
    'FindCoordinator',
    'JoinGroup',
    'SyncGroup',
    'Heartbeat',
    'LeaveGroup',
    'DescribeGroups',
    'ListGroups',
    'DeleteGroups',
  ]),
  mutations('admin', [
    'ApiVersions',
    'Metadata',
    'CreateTopics',
    'CreatePartitions',
    'DeleteTopics',
    'ElectLeaders',
    'DescribeCluster',
    'DescribeTopicPartitions',
    'AlterReplicaLogDirs',
    'DescribeLogDirs',
    'ListConfigResources',
    'SaslHandshake',
    'SaslAuthenticate',
  ]),
  mutations('configs', ['DescribeConfigs', 'IncrementalAlterConfigs', 'AlterConfigs']),
  frames.defaults,
  heartbeatGroups,
]

const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAAAw'
const TEXT_FIELD = /\.(errorMessage|batchIndexErrorMessage)$/

interface Side {
  readonly target: Target
  readonly names: Names
  readonly offered: ReadonlyMap<number, Offered>
}

/** Starts a server with the common properties, and tells the normaliser its port and directory. */
async function side(kind: string): Promise<Side> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-differential-'))
  const logs = join(dir, 'kafka')
  mkdirSync(logs)
  const port = await freePort()
  const controllerPort = await freePort()
  const properties = join(dir, 'server.properties')
  // Answer the first join of a group at once. No test depends on the delay.
  const quick = combinedProperties(port, controllerPort, logs).replace(
    /^(group\.initial\.rebalance\.delay\.ms)=.*$/m,
    '$1=0',
  )
  writeFileSync(properties, quick)
  const bootstrap = `127.0.0.1:${port}`
  let target: Target
  if (kind === 'kafka') {
    await formatKafka('4.4.0', properties, CLUSTER_ID, { format: ['--release-version', '4.3'] })
    target = await outsideStart(startKafka('4.4.0', dir, properties, bootstrap))
  } else {
    await formatOttla(properties, CLUSTER_ID)
    target = await startOttla(dir, properties, bootstrap)
  }
  const names = new Names([
    [logs, 'log directory'],
    [dir, 'directory'],
    [String(port), 'port'],
    [String(controllerPort), 'controller port'],
    [CLUSTER_ID, 'cluster id'],
  ])
  return { target, names, offered: await offeredBy(bootstrap, names) }
}

async function offeredBy(address: string, names: Names): Promise<Map<number, Offered>> {
  const talk = new Talk(address, new Map(), new Map(), names)
  const response = await talk.quietly('ApiVersions', 3, { clientSoftwareName: 'talk', clientSoftwareVersion: '1' })
  talk.close()
  if (typeof response === 'string') throw new Error(`ApiVersions: ${response}`)
  const keys = response['apiKeys'] as { apiKey: number; minVersion: number; maxVersion: number }[]
  return new Map(
    keys.map(({ apiKey, minVersion, maxVersion }) => [apiKey, { key: apiKey, min: minVersion, max: maxVersion }]),
  )
}

async function converse(conversation: Conversation, one: Side, reference: Side): Promise<Transcript> {
  const talk = new Talk(one.target.bootstrap, reference.offered, one.offered, one.names, {
    coverage: one === reference ? coverage : null,
    ordered: options.ordered,
  })
  try {
    await conversation.talk(talk)
  } catch (error) {
    // Add a text that only one server has, so that an early end always counts as a difference.
    talk.transcript.set(`${conversation.name} ended early on ${one.target.name} ${one === reference}`, String(error))
  } finally {
    talk.close()
  }
  return talk.transcript
}

/** One different field: its path, the value of Apache Kafka, the value of the other server. */
type Difference = readonly [path: string, reference: Plain | undefined, other: Plain | undefined]

function differences(a: Plain | undefined, b: Plain | undefined, path: string, found: Difference[]): void {
  if (isDeepStrictEqual(a, b)) return
  const objects = typeof a === 'object' && a !== null && typeof b === 'object' && b !== null
  if (!objects || Array.isArray(a) !== Array.isArray(b)) {
    found.push([path, a, b])
    return
  }
  const left = byName(a, path)
  const right = byName(b, path)
  for (const key of new Set([...Object.keys(left), ...Object.keys(right)])) {
    differences(left[key], right[key], `${path}.${key}`, found)
  }
}

/** Uses the names of features as keys, so that one missing feature does not shift the others. */
function byName(value: object, path: string): { readonly [name: string]: Plain } {
  if (!path.endsWith('Features') || !Array.isArray(value)) return value as { [name: string]: Plain }
  return Object.fromEntries(value.map((item: { readonly name: string }) => [item.name, item]))
}

/** Internal topics that a server creates for APIs that the other one may not have. */
const TOPICS_OF_APIS: readonly (readonly [topic: string, api: string])[] = [
  ['__transaction_state', 'AddPartitionsToTxn'],
  ['__share_group_state', 'ShareFetch'],
]

/** Removes APIs and topics that only one server has. The compatibility page lists them. */
function withoutMissing(value: Plain, both: ReadonlySet<number>): Plain {
  if (Array.isArray(value)) return value.map((item) => withoutMissing(item, both))
  if (typeof value !== 'object' || value === null) return value
  const strange: readonly unknown[] = TOPICS_OF_APIS.flatMap(([topic, api]) => (both.has(apiKey(api)) ? [] : [topic]))
  const lists: { readonly [field: string]: (item: { readonly [name: string]: Plain }) => boolean } = {
    apiKeys: (item) => both.has(Number(item['apiKey'])),
    topics: (item) => !strange.includes(item['name']),
    configResources: (item) => !strange.includes(item['resourceName']),
    replicaElectionResults: (item) => !strange.includes(item['topic']),
  }
  return Object.fromEntries(
    Object.entries(value).map(([field, inner]) => {
      const stays = lists[field]
      if (stays === undefined || !Array.isArray(inner)) return [field, withoutMissing(inner, both)]
      return [field, inner.filter((item) => stays(item as { readonly [name: string]: Plain }))]
    }),
  )
}

/** The number of equal and different responses by API and version. */
const asked = new Map<string, Map<number, { equal: number; different: number }>>()

function noteVersion(label: string, same: boolean): void {
  const [, api, version] = /^(\w+) v(\d+) /.exec(label) ?? []
  if (api === undefined) return
  const counts = asked.get(api) ?? new Map<number, { equal: number; different: number }>()
  asked.set(api, counts)
  const count = counts.get(Number(version)) ?? { equal: 0, different: 0 }
  counts.set(Number(version), count)
  if (same) count.equal++
  else count.different++
}

function isMeant(label: string, [path, reference, value]: Difference): boolean {
  if (!options.texts && TEXT_FIELD.test(path)) return true
  return allowed.some(
    (one) =>
      one.label.test(label) &&
      (one.path === undefined || one.path.test(path)) &&
      (one.when === undefined || one.when(reference, value)),
  )
}

function short(value: Plain | undefined): string {
  return (JSON.stringify(value) ?? 'nothing').slice(0, 160)
}

const coverage = new Coverage()
const kafka = await side('kafka')
const other = await side(OTHER)
const both = new Set([...kafka.offered.keys()].filter((key) => other.offered.has(key)))

afterAll(async () => {
  await Promise.allSettled([kafka.target.stop(), other.target.stop()])
  if (options.coverage) {
    for (const line of coverage.lines([...asked.keys()].sort())) console.log(line)
  }
  const versions = Object.fromEntries([...asked].map(([api, counts]) => [api, Object.fromEntries(counts)]))
  const missing = [...kafka.offered.keys()].filter((key) => !both.has(key))
  writeResults('differential', { other: OTHER, missing, versions })
})

for (const conversation of conversations) {
  test(conversation.name, async () => {
    const want = await converse(conversation, kafka, kafka)
    const got = await converse(conversation, other, kafka)
    const findings: string[] = []
    for (const label of new Set([...want.keys(), ...got.keys()])) {
      if (got.get(label) === 'not offered') continue
      const [a, b] = [want.get(label), got.get(label)].map((one) =>
        one === undefined ? undefined : withoutMissing(one, both),
      )
      const found: Difference[] = []
      differences(a, b, '', found)
      const serious = found.filter((one) => !isMeant(label, one))
      noteVersion(label, serious.length === 0)
      for (const [path, theirs, ours] of serious.slice(0, 6)) {
        findings.push(`${label}: ${path}: ${short(ours)} instead of ${short(theirs)}`)
      }
    }
    expect(want.size, 'responses of Apache Kafka').toBeGreaterThan(0)
    expect(findings.slice(0, 200)).toEqual([])
  })
}
