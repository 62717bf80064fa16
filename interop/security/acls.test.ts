// Compares permissions: users with different ACLs send the same requests of every API to Apache Kafka and to Ottla, and
// the errors must be equal.
import { brokerHandlers } from '@ottla/broker'
import { Kafka, type NewAcl } from '@ottla/client'
import { hasHiddenTopics } from '@ottla/client/moves'
import { NodeClock, NodeNetwork, NodeRandom, nodeCryptography } from '@ottla/io-node'
import { createAuthenticator, PeerConnection } from '@ottla/net'
import * as protocol from '@ottla/protocol'
import { beforeAll, expect, test } from 'vitest'
import { sleep } from '../harness/process.ts'
import { type SecuredServer, securedKafka, securedOttla, USER } from '../harness/targets/secured.ts'
import { REQUESTS } from './acls/requests.ts'

type OwnAcl = Omit<NewAcl, 'principal'>
const topic: OwnAcl = { resource: 'topic', name: 'orders', operation: 'all' }
const group: OwnAcl = { resource: 'group', name: 'readers', operation: 'all' }
const cluster: OwnAcl = { resource: 'cluster', name: 'kafka-cluster', operation: 'all' }
const transaction: OwnAcl = { resource: 'transactional-id', name: 'ship', operation: 'all' }

/** Each resource with each of its operations. */
const SINGLE: readonly OwnAcl[] = [
  ...(
    ['all', 'read', 'write', 'create', 'delete', 'alter', 'describe', 'describe-configs', 'alter-configs'] as const
  ).map((operation) => ({ ...topic, operation })),
  ...(['all', 'read', 'delete', 'describe', 'describe-configs', 'alter-configs'] as const).map((operation) => ({
    ...group,
    operation,
  })),
  ...(
    [
      'all',
      'create',
      'alter',
      'describe',
      'cluster-action',
      'describe-configs',
      'alter-configs',
      'idempotent-write',
    ] as const
  ).map((operation) => ({ ...cluster, operation })),
  ...(['all', 'write', 'describe'] as const).map((operation) => ({ ...transaction, operation })),
]

/** The ACLs of each user. */
const USERS: readonly (readonly OwnAcl[])[] = [
  [],
  ...SINGLE.map((acl) => [acl]),
  // Each operation is denied to a user who may do everything else.
  ...SINGLE.map((acl) => [topic, group, cluster, transaction, { ...acl, permission: 'deny' } as const]),
  [{ ...topic, name: '*' }],
  [{ ...topic, name: 'ord', pattern: 'prefixed' }],
  [{ ...topic, host: '10.1.2.3' }],
  [
    { ...topic, operation: 'read' },
    { ...group, operation: 'read' },
  ],
]

const passwords = USERS.map((_, at) => `user_u${at}="u"`).join(' ')
const settings = {
  'allow.everyone.if.no.acl.found': 'false',
  'listener.name.sasl.connections.max.reauth.ms': '0',
  'listener.name.sasl.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="${USER.password}" ${passwords};`,
}

/**
 * Keeps only the fields that depend on permissions. The order of lists has no meaning, and an empty list is like none.
 */
function verdictOf(value: object): unknown {
  if (Array.isArray(value)) return value.map((one: object) => JSON.stringify(verdictOf(one))).toSorted()
  const kept = Object.entries(value).flatMap(([key, field]: [string, unknown]) => {
    if (/errorCode$|AuthorizedOperations$|^(name|topic|groupId|key|user)$/i.test(key)) return [[key, field] as const]
    const isList = Array.isArray(field) && field.length > 0 && typeof field[0] === 'object'
    return isList ? [[key, verdictOf(field)] as const] : []
  })
  return Object.fromEntries(kept)
}

/** The errors about permissions in a response, each with the names on the way to it. */
function refusalsOf(value: object, path = ''): string[] {
  const { name = '' } = value as { readonly name?: string }
  return Object.entries(value).flatMap(([key, field]: [string, unknown]) => {
    if (Array.isArray(field)) {
      return field.flatMap((one: unknown) =>
        typeof one === 'object' && one !== null ? refusalsOf(one, `${path}${name}/`) : [],
      )
    }
    const error = /errorCode$/i.test(key) ? protocol.errorInfo(field as number).name : ''
    return error.endsWith('AUTHORIZATION_FAILED') ? [`${path}${name} ${error}`] : []
  })
}

const { ApiVersions, SaslHandshake, SaslAuthenticate, GetTelemetrySubscriptions, PushTelemetry } = protocol.ApiKey
const FOR_EVERYBODY = [ApiVersions, SaslHandshake, SaslAuthenticate, GetTelemetrySubscriptions, PushTelemetry]
const known = new Set<number>([...FOR_EVERYBODY, ...REQUESTS.map(({ type }) => type.key)])

test('acls/requests.ts has a request for each API', () => {
  expect([...brokerHandlers.keys()].filter((key) => !known.has(key))).toEqual([])
})

/** The one deliberate difference: in Ottla, a wildcard allows only reading and describing the internal topics. */
function stopWildcardsAtInternalTopics(apiKey: number, response: object): void {
  if (apiKey !== protocol.ApiKey.Metadata) return
  const { READ, DESCRIBE, DESCRIBE_CONFIGS } = protocol.AclOperation
  for (const described of (response as protocol.MetadataResponse).topics) {
    if (described.isInternal && described.topicAuthorizedOperations > 0) {
      described.topicAuthorizedOperations &= (1 << READ) | (1 << DESCRIBE) | (1 << DESCRIBE_CONFIGS)
    }
  }
}

async function verdicts(
  { plain, sasl }: SecuredServer,
  adjust?: (apiKey: number, response: object) => void,
): Promise<unknown[][]> {
  await using kafka = new Kafka({ brokers: [plain], logger: 'error' })
  const admin = kafka.admin()
  await admin.topics.create('orders')
  // The responses about groups and transactions need the topics of the coordinators.
  await kafka
    .producer({ transactionalId: 'first' })
    .transact((tx) => tx.sendOffsets({ groupId: 'readers' }, [{ topic: 'orders', partition: 0, offset: 0 }]))
  const acls = USERS.flatMap((own, at) => own.map((acl): NewAcl => ({ ...acl, principal: `User:u${at}` })))
  await admin.acls.create(acls)
  // Apache Kafka answers before its broker uses the ACLs.
  while ((await admin.acls.list()).length < new Set(acls.map((acl) => JSON.stringify(acl))).size) await sleep(100)
  const [host, port] = sasl.split(':')
  const world = { random: new NodeRandom(), cryptography: nodeCryptography }
  const all: unknown[][] = []
  for (const at of USERS.keys()) {
    const peer = await PeerConnection.connect({
      network: new NodeNetwork(),
      address: { host: host!, port: Number(port) },
      clock: new NodeClock(),
      clientId: 'permissions',
    })
    await peer.apiVersions('test', '1')
    await createAuthenticator({ mechanism: 'plain', username: `u${at}`, password: 'u' }, world)(peer)
    const own: unknown[] = []
    for (const { type, version, body, isOnlyRefusals = false } of REQUESTS) {
      const response = await peer.request(type, type.response, version, body, 20_000).catch((error: Error) => {
        throw new Error(`${type.name} of u${at} was not answered`, { cause: error })
      })
      adjust?.(type.key, response)
      own.push(isOnlyRefusals ? refusalsOf(response).toSorted() : verdictOf(response))
    }
    peer.close()
    all.push(own)
  }
  return all
}

/** Whether topics are hidden from the first user, as each further rule takes effect. */
async function topicVisibility({ plain, sasl }: SecuredServer): Promise<boolean[]> {
  await using owner = new Kafka({ brokers: [plain], logger: 'error' })
  await using user = new Kafka({
    brokers: [sasl],
    sasl: { mechanism: 'plain', username: 'u0', password: 'u' },
    logger: 'error',
  })
  const rules: OwnAcl[] = [
    cluster,
    { ...topic, name: '*' },
    { ...topic, name: 'o', pattern: 'prefixed', permission: 'deny' },
  ]
  const { acls } = owner.admin()
  const principal = 'User:u0'
  const results: boolean[] = []
  for (const rule of rules) {
    await acls.create({ ...rule, principal })
    while ((await acls.list({ ...rule, principal })).length === 0) await sleep(100)
    results.push(await hasHiddenTopics(user.admin()))
  }
  return results
}

let visibility: boolean[][]
let theirs: unknown[][]
let ours: unknown[][]
beforeAll(async () => {
  const servers = [await securedKafka('4.4.0', { settings }), await securedOttla({ settings })] as const
  theirs = await verdicts(servers[0], stopWildcardsAtInternalTopics)
  ours = await verdicts(servers[1])
  visibility = await Promise.all(servers.map(topicVisibility))
  for (const { target } of servers) await target.stop()
})

test('the client detects hidden topics on both brokers', () => {
  for (const results of visibility) expect(results).toEqual([true, false, true])
})

for (const [at, { type }] of REQUESTS.entries()) {
  test(type.name, () => {
    for (const [user, acls] of USERS.entries()) {
      const rights = acls.map((acl) => `${acl.permission ?? 'allow'} ${acl.operation} ${acl.resource} ${acl.name}`)
      expect(ours[user]![at], `a user with [${rights.join(', ')}]`).toStrictEqual(theirs[user]![at])
    }
  })
}
