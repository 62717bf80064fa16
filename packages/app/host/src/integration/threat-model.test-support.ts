/** The actions of the threat model, each attempted through every interface that offers it. */
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Kafka } from '@ottla/client'

export type Service = 'console' | 'gateway' | 'sql' | 'registry' | 'connect'

/** Every call rejects if the user is refused. */
export interface Session {
  /** Unique, so that it can also name new resources. */
  readonly user: string
  readonly kafka: Kafka
  readonly http: (service: Service, method: string, path: string, body?: object) => Promise<string>
  readonly mcp: (tool: string, input: object) => Promise<string>
}

type Attempts = Partial<Record<Service | 'kafka' | 'mcp', (session: Session) => Promise<unknown>>>

export const ORDER = { item: 'tea' }
export const SCHEMA = { schemaType: 'JSON', schema: '{"type":"object","properties":{"item":{"type":"string"}}}' }
const RULE = { name: 'r', kind: 'CONDITION', mode: 'WRITE', type: 'CEL' }

async function fetchFirst(kafka: Kafka, topic: string): Promise<void> {
  await using consumer = kafka.consumer()
  consumer.assign([{ topic, partition: 0, offset: 'earliest' }])
  for await (const _record of consumer) return
}

const reads = (topic: string): Attempts => ({
  kafka: ({ kafka }) => fetchFirst(kafka, topic),
  console: ({ http }) => http('console', 'GET', `/api/topics/${topic}/records/0/0`),
  gateway: ({ http }) => http('gateway', 'GET', `/topics/${topic}/partitions/0/records?offset=0`),
  sql: ({ http }) => http('sql', 'POST', '/query', { ksql: `select * from ${topic} limit 1;` }),
  mcp: ({ mcp }) => mcp('get_record', { topic, partition: 0, offset: 0 }),
})

const writes = (topic: string): Attempts => ({
  kafka: ({ kafka }) => kafka.producer().send(topic, { value: JSON.stringify(ORDER) }),
  console: ({ http }) => http('console', 'POST', `/api/topics/${topic}/records`, { value: JSON.stringify(ORDER) }),
  gateway: ({ http }) => http('gateway', 'POST', `/topics/${topic}/records`, { records: [{ value: ORDER }] }),
  sql: ({ http }) => http('sql', 'POST', '/ksql', { ksql: `insert into ${topic} (item) values ('tea');` }),
  mcp: ({ mcp }) => mcp('produce_record', { topic, value: JSON.stringify(ORDER), withoutSchema: true }),
})

/** A tombstone for an unknown key leaves the service's state unchanged. */
const forges = (topic: string): Attempts => ({
  kafka: ({ kafka }) => kafka.producer().send(topic, { key: '{"keytype":"NOOP","magic":0}', value: null }),
})

/** A commit needs the same group permission as joining, but starts no rebalance. The topic is checked afterwards. */
const joins = (groupId: string): Attempts => ({
  kafka: ({ kafka }) =>
    kafka
      .admin()
      .groups.commit(groupId, { topic: 'orders', partition: 0, offset: 0 })
      .catch((error: Error) => {
        if (!/TOPIC_AUTHORIZATION_FAILED|UNKNOWN_MEMBER_ID|NON_EMPTY_GROUP/.test(error.message)) throw error
      }),
})

const grant = (user: string) =>
  ({ resource: 'topic', name: 'unused', principal: `User:${user}`, operation: 'read' }) as const

export const ACTIONS: Readonly<Record<string, Attempts>> = {
  'read orders': reads('orders'),
  'read salaries': reads('salaries'),
  'write orders': writes('orders'),
  'write salaries': writes('salaries'),
  'read the schema': { registry: ({ http }) => http('registry', 'GET', '/subjects/orders-value/versions/1') },
  'register a schema': {
    registry: ({ http, user }) =>
      http('registry', 'POST', '/subjects/orders-key/versions', {
        schema: JSON.stringify({ type: 'string', doc: user }),
      }),
  },
  'change the contract': {
    registry: ({ http, user }) => {
      const ruleSet = { domainRules: [{ ...RULE, expr: `message.item != '${user}'` }] }
      return http('registry', 'POST', '/subjects/orders-value/versions', { ...SCHEMA, ruleSet })
    },
  },
  'change the retention': {
    kafka: ({ kafka }) =>
      kafka.admin().configs.change({ type: 'topic', name: 'orders' }, { set: { 'retention.ms': '86400000' } }),
  },
  'configure the registry': {
    ...forges('_schemas'),
    registry: ({ http }) => http('registry', 'PUT', '/config', { compatibility: 'BACKWARD' }),
  },
  'read connector configs': {
    kafka: ({ kafka }) => fetchFirst(kafka, 'connect-configs'),
    connect: ({ http }) => http('connect', 'GET', '/connectors'),
    mcp: ({ mcp }) => mcp('list_connectors', {}),
  },
  'run connectors': {
    ...forges('connect-configs'),
    connect: ({ http, user }) =>
      http('connect', 'POST', '/connectors', {
        name: user,
        config: { 'connector.class': 'FileStreamSink', topics: 'idle', file: join(tmpdir(), 'never-written') },
        initial_state: 'STOPPED',
      }),
  },
  'forge SQL commands': forges('_sql-commands'),
  'forge audit events': forges('audit'),
  'join a group': joins('billing'),
  'join the registries': joins('schema-registry'),
  'join the workers': joins('connect-cluster'),
  'fence a producer': {
    kafka: ({ kafka }) => kafka.producer({ transactionalId: 'payments' }).transact(async () => {}),
  },
  'read ACLs': {
    kafka: ({ kafka }) => kafka.admin().acls.list(),
    console: ({ http }) => http('console', 'GET', '/api/acls'),
  },
  'grant permissions': {
    kafka: ({ kafka, user }) => kafka.admin().acls.create(grant(user)),
    console: ({ http, user }) => http('console', 'POST', '/api/acls', { acls: [grant(user)] }),
  },
}
