// Every function of our admin, and the commands of `ottla`: against Apache Kafka, and the same against Ottla. Ottla
// must do the same as Apache Kafka, or say that it does not serve the request. The commands must print the same.

import { Kafka, type KafkaError } from '@ottla/client'
import { afterAll, describe, expect, test } from 'vitest'
import { version } from '../harness/options.ts'
import { type SecuredServer, securedKafka, securedOttla, USER } from '../harness/targets/secured.ts'
import { clusterChecks } from './admin/cluster.ts'
import { commandChecks } from './admin/commands.ts'
import { deadLetterChecks } from './admin/dead-letters.ts'
import { groupChecks } from './admin/groups.ts'
import { recorded, uncalled } from './admin/recorded.ts'
import { securityChecks } from './admin/security.ts'
import type { Stage, StagedChecks } from './admin/stage.ts'
import { topicChecks } from './admin/topics.ts'

const QUICK = { callTimeoutMs: 20_000, missingTopicTimeoutMs: 500, logger: 'error' } as const

// The records have fixed timestamps from 1970, so a retention check would delete them.
const settings = { 'log.retention.ms': '-1' }
const server = await securedKafka(version, { settings })
const ottla = await securedOttla({ settings })
const clients = [server, ottla].flatMap(({ plain, sasl }) => [
  new Kafka({ ...QUICK, brokers: [plain] }),
  new Kafka({ ...QUICK, brokers: [sasl], sasl: { mechanism: 'plain', ...USER } }),
])
const [plain, asAlice, ours, oursAsAlice] = clients as [Kafka, Kafka, Kafka, Kafka]
const loginTo =
  ({ sasl }: SecuredServer): Stage['login'] =>
  (username, password, delegationToken) =>
    new Kafka({ ...QUICK, brokers: [sasl], sasl: { mechanism: 'scram-sha-512', username, password, delegationToken } })
const onKafka = {
  kafka: plain,
  admin: recorded(plain),
  alice: recorded(asAlice),
  login: loginTo(server),
  logDirs: server.logDirs,
}
const onOttla = {
  kafka: ours,
  admin: ours.admin(),
  alice: oursAsAlice.admin(),
  login: loginTo(ottla),
  logDirs: ottla.logDirs,
}

/** Ottla may refuse a request that it does not support. Then the error code must be UNSUPPORTED_VERSION. */
async function servedOrRefused(check: StagedChecks[string]): Promise<void> {
  try {
    await check(onOttla)
  } catch (error) {
    const { code, message } = error as KafkaError
    if (code !== 'UNSUPPORTED_VERSION') throw error
    console.log(`       not served: ${message}`)
  }
}

const staged: StagedChecks = {
  ...topicChecks,
  ...groupChecks,
  ...clusterChecks,
  ...securityChecks,
  ...deadLetterChecks,
}
// These come first, because they print all topics and groups.
for (const [name, check] of Object.entries(commandChecks(server.plain, ottla.plain))) test(name, check)

describe('Apache Kafka', () => {
  for (const [name, check] of Object.entries(staged)) test(name, () => check(onKafka))
  test("Ottla's extensions report that they are unavailable", async () => {
    const { cluster, offsets, topics } = onKafka.admin
    await topics.create({ name: 'unpurged', partitions: 1 })
    expect(await offsets.listPurgeOffsets([{ topic: 'unpurged', partition: 0 }])).toEqual([null])
    expect(await cluster.securityContext()).toBeNull()
    expect(await cluster.controlResources()).toEqual({ topics: new Set(), groups: new Set() })
    expect(await cluster.balancerStatusAt(1, {})).toBeNull()
    expect(await cluster.hidesTopics(1, {})).toBeNull()
    await expect(cluster.acceptDataLoss(1, 'any')).rejects.toMatchObject({ code: 'UNSUPPORTED_VERSION' })
  })
  test('every function was called', () => {
    expect(uncalled()).toEqual([])
  })
})

describe('Ottla', () => {
  for (const [name, check] of Object.entries(staged)) test(name, () => servedOrRefused(check))
})

afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()))
  await Promise.all([server.target.stop(), ottla.target.stop()])
})
