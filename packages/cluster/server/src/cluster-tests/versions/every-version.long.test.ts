/** Sends each version of each API that a listener announces, so a new one cannot be forgotten. */
import type { Kafka } from '@ottla/client'
import {
  ApiVersionsRequestType,
  apiInfo,
  ErrorCode,
  errorInfo,
  messageTypeByName,
  type RequestType,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { hostOf } from '../cluster.test-support.ts'
import { BusyCluster, GROUPS, NODES, PORTS, STRANGER } from './busy-cluster.test-support.ts'
import { errorsIn, requestOf } from './requests.test-support.ts'

const CASES = [
  ...GROUPS.map((groupId, i) => ({ groupId, topic: 't', flags: false, nulls: i === GROUPS.length - 1, user: 'root' })),
  { groupId: 'classic', topic: 't', flags: true, nulls: false, user: 'root' },
  { groupId: 'consumer', topic: 't', flags: true, nulls: true, user: 'root' },
  { groupId: 'missing', topic: 'missing', flags: false, nulls: false, user: 'root' },
  { groupId: 'missing', topic: 'missing', flags: true, nulls: false, user: 'root' },
  { groupId: 'classic', topic: 't', flags: true, nulls: false, user: STRANGER },
]

/** The connections are past their authentication. */
const SASL = ['SaslHandshake', 'SaslAuthenticate']
/** They name a node that does not exist. */
const MEMBERSHIP = ['UnregisterBroker', 'UnregisterController', 'AddRaftVoter', 'RemoveRaftVoter']
/** They need a user, and the controller listener here is anonymous. */
const TOKENS = ['CreateDelegationToken', 'RenewDelegationToken', 'ExpireDelegationToken', 'DescribeDelegationToken']

/** A controller refuses their old versions, which have no topic id or no endpoint type. */
const OLD_VERSIONS = ['Fetch', 'DescribeCluster']
/** The requests here are not valid ones. The nodes send the latest version of these APIs to each other. */
const BETWEEN_NODES = ['Envelope', 'FetchSnapshot', 'BrokerRegistration', 'UpdateRaftVoter']
/** Apache Kafka also announces this API, and refuses it unless a Java plugin is configured. */
const NEEDS_PLUGIN = ['StreamsGroupTopologyDescriptionUpdate']

/** Each version of all other APIs must succeed at least once. That shows that the requests find the state. */
const ONLY_REFUSED: Readonly<Record<keyof typeof PORTS, readonly string[]>> = {
  broker: [...SASL, ...MEMBERSHIP, ...NEEDS_PLUGIN, 'PushTelemetry'],
  controller: [...SASL, ...MEMBERSHIP, ...TOKENS, ...OLD_VERSIONS, ...BETWEEN_NODES],
}

it.each(['broker', 'controller'] as const)(
  'the listener of a %s serves every version that it announces',
  async (role) => {
    const busy = await BusyCluster.start()
    const { clock } = busy.cluster
    const clients: Record<string, Kafka> =
      role === 'broker' ? { root: busy.root, [STRANGER]: busy.login(STRANGER) } : { root: busy.cluster.client() }
    const channel = (user: string, id: number) =>
      clients[user]!.engine.channel({ host: hostOf(id), port: PORTS[role] }, 'test')
    const hello = ApiVersionsRequestType.create({ clientSoftwareName: 'test', clientSoftwareVersion: '1' })
    const { apiKeys } = await clock.drive(channel('root', 1).request(ApiVersionsRequestType, hello))
    expect(apiKeys.length).toBeGreaterThan(30)
    const faults = new Set<string>()
    const refused = new Map<string, string>()
    for (const { apiKey, minVersion, maxVersion } of apiKeys) {
      const { name } = apiInfo(apiKey)!
      const type = messageTypeByName(`${name}Request`) as RequestType<object, object>
      // Like Apache Kafka, a broker announces Produce 0 to 2 only because librdkafka needs that for compression.
      for (let version = name === 'Produce' ? type.minVersion : minVersion; version <= maxVersion; version++) {
        const outcomes: number[][] = []
        for (const { groupId, topic, user, ...shape } of CASES.filter((one) => one.user in clients)) {
          const values = await clock.drive(busy.valuesFor(name, groupId, topic))
          const body = (used: number): object => {
            expect(used).toBe(version)
            return requestOf(type, version, { ...shape, values })
          }
          const sent = NODES.map((id) =>
            channel(user, id).request(type, body, { maxVersion: version, timeoutMs: 120_000 }),
          )
          for (const result of await clock.drive(Promise.allSettled(sent))) {
            if (result.status === 'rejected') faults.add(`${name} ${version}: ${String(result.reason)}`)
            else outcomes.push(errorsIn(result.value))
          }
          for (const error of busy.errors.splice(0)) faults.add(`${name} ${version}: ${error}`)
        }
        if (outcomes.flat().includes(ErrorCode.UNKNOWN_SERVER_ERROR)) {
          faults.add(`${name} ${version}: UNKNOWN_SERVER_ERROR`)
        }
        if (outcomes.every((codes) => codes.length > 0)) {
          refused.set(
            name,
            `${name} ${version}: ${[...new Set(outcomes.flat())].map((code) => errorInfo(code).name).join()}`,
          )
        }
      }
    }
    expect.soft([...faults]).toEqual([])
    expect([...refused].flatMap(([name, reasons]) => (ONLY_REFUSED[role].includes(name) ? [] : reasons))).toEqual([])
  },
)
