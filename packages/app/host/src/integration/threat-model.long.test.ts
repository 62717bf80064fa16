/**
 * Walks the table in docs/operate/security.md. The services run as super users, so only their own checks protect them.
 */
import { tmpdir } from 'node:os'
import { Ottla } from '@ottla/cli/test-support'
import { Kafka, type NewAcl } from '@ottla/client'
import { readManual } from '@ottla/testing/test-support'
import { expect, it, onTestFinished } from 'vitest'
import { basic } from './cluster.test-support.ts'
import { ACTIONS, ORDER, SCHEMA, type Service, type Session } from './threat-model.test-support.ts'
import { startBroker, USERS } from './users.test-support.ts'

const PASSWORD = 'admin-secret'
/** Some interfaces hide a resource instead of refusing access to it. Any other error is a fault of the test. */
const REFUSAL = /AUTHORIZATION_FAILED|requires \w+ permission|permission denied|HTTP 40[134]/

interface Row {
  /** Each is `OPERATION RESOURCE NAME`. */
  readonly acls: readonly string[]
  readonly allows: readonly string[]
}

const WRITER = ['write orders', 'read the schema', 'register a schema']
const ROWS: Readonly<Record<string, Row>> = {
  none: { acls: [], allows: [] },
  'READ for a topic': { acls: ['read topic orders'], allows: ['read orders', 'read the schema'] },
  'WRITE for a topic': { acls: ['write topic orders'], allows: WRITER },
  'WRITE and ALTER_CONFIGS for a topic': {
    acls: ['write topic orders', 'alter-configs topic orders'],
    allows: [...WRITER, 'change the contract', 'change the retention'],
  },
  'READ for all topics': { acls: ['read topic *'], allows: ['read orders', 'read salaries', 'read the schema'] },
  'WRITE for all topics': { acls: ['write topic *'], allows: [...WRITER, 'write salaries'] },
  'READ for all groups': { acls: ['read group *'], allows: ['join a group'] },
  'WRITE for a transactional id': { acls: ['write transactional-id payments'], allows: ['fence a producer'] },
  'READ and WRITE for `_schemas`': {
    acls: ['read topic _schemas', 'write topic _schemas'],
    allows: ['read the schema', 'register a schema', 'configure the registry'],
  },
  'READ for `connect-configs`': { acls: ['read topic connect-configs'], allows: ['read connector configs'] },
  'READ and WRITE for `connect-configs`': {
    acls: ['read topic connect-configs', 'write topic connect-configs'],
    allows: ['read connector configs', 'run connectors'],
  },
  'DESCRIBE for the cluster': { acls: ['describe cluster kafka-cluster'], allows: ['read ACLs'] },
}

async function send(url: string, method: string, headers: object, body?: object): Promise<string> {
  const response = await fetch(url, {
    method,
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  })
  const text = await response.text()
  if (!response.ok || /"isError":true|AUTHORIZATION_FAILED/.test(text)) {
    throw new Error(`HTTP ${response.status} ${text}`)
  }
  return text
}

/** Starts a node and all services, and returns a function that opens a session. */
async function startPlatform(users: readonly string[]): Promise<(user: string) => Promise<Session & AsyncDisposable>> {
  const jaas = USERS.replace(';', `${users.map((user) => ` user_${user}="${PASSWORD}"`).join('')};`)
  const node = await startBroker({ 'listener.name.clients.plain.sasl.jaas.config': jaas, 'ottla.audit.topic': 'audit' })
  const broker = `127.0.0.1:${node.node.addresses.get('CLIENTS')!.port}`
  const spawn = async (command: string, user = 'admin') => {
    const login = `-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.username=${user} -X sasl.password=${PASSWORD}`
    const service = new Ottla(`${command} -b ${broker} --port 0 ${login}`.split(' '), {
      env: { OTTLA_MCP_TOKEN: 'token' },
    })
    const stop = async (): Promise<void> => {
      service.child.kill('SIGKILL')
      await service.ended
    }
    onTestFinished(stop)
    return { url: /http:\/\/[^\s/]+/.exec(await service.says('\n'))![0], stop }
  }
  const registry = (await spawn('registry')).url
  const connect = (await spawn(`connect start -X ottla.connector.allowed.paths=${tmpdir()}`)).url
  const gateway = (await spawn(`gateway --registry ${registry}`)).url
  const sql = (await spawn(`sql server --registry ${registry}`)).url
  const urls: Record<Service, string> = {
    registry,
    connect,
    gateway,
    sql,
    console: `http://127.0.0.1:${node.http!.port}`,
  }
  return async (user) => {
    const kafka = new Kafka({
      brokers: [broker],
      sasl: { mechanism: 'plain', username: user, password: PASSWORD },
      logger: 'error',
    })
    const asUser = (url: string): string => url.replace('//', `//${user}:${PASSWORD}@`)
    const mcp = await spawn(
      `mcp --allow-writes --no-server --registry ${asUser(registry)} --connect ${asUser(connect)}`,
      user,
    )
    const agent = { authorization: 'Bearer token', accept: 'application/json, text/event-stream' }
    return {
      user,
      kafka,
      http: (service, method, path, body) => send(urls[service] + path, method, basic(user, PASSWORD), body),
      mcp: (name, input) =>
        send(`${mcp.url}/mcp`, 'POST', agent, {
          jsonrpc: '2.0',
          id: 1,
          method: 'tools/call',
          params: { name, arguments: input },
        }),
      [Symbol.asyncDispose]: async () => {
        await Promise.all([kafka.close(), mcp.stop()])
      },
    }
  }
}

async function violations(session: Session, allows: readonly string[]): Promise<string[]> {
  const found: string[] = []
  for (const [action, attempts] of Object.entries(ACTIONS)) {
    for (const [via, attempt] of Object.entries(attempts)) {
      const outcome = await attempt(session).then(() => 'succeeded', String)
      const isExpected = allows.includes(action) ? outcome === 'succeeded' : REFUSAL.test(outcome)
      if (!isExpected) found.push(`${action} via ${via}: ${outcome}`)
    }
  }
  return found
}

it('covers every row of the documented table', () => {
  const page = readManual('operate/security.md', 'Threat model')
  const table = /\| Must never allow \|\n.*\n((?:\|.*\n)+)/.exec(page)![1]!
  expect(Array.from(table.matchAll(/^\| (.*?) \|/gm), ([, permission]) => permission)).toEqual(Object.keys(ROWS))
})

it('each permission allows its actions through every interface, and no others', { timeout: 600_000 }, async () => {
  const rows = Object.entries(ROWS).map(([permission, row], index) => ({ ...row, permission, user: `user${index}` }))
  const open = await startPlatform(rows.map(({ user }) => user))
  await using admin = await open('admin')
  for (const name of ['orders', 'salaries']) {
    await admin.kafka.admin().topics.create({ name, partitions: 1 })
    await admin.kafka.producer().send(name, { value: JSON.stringify(ORDER) })
    const ksql = `create stream ${name} (item string) with (kafka_topic='${name}', value_format='json');`
    await admin.http('sql', 'POST', '/ksql', { ksql })
  }
  await admin.http('registry', 'POST', '/subjects/orders-value/versions', SCHEMA)
  // Every attempt works for a super user, so a refusal below is due to the permission.
  expect.soft(await violations(admin, Object.keys(ACTIONS))).toEqual([])
  for (const { permission, user, acls, allows } of rows) {
    for (const [operation, resource, name] of acls.map((acl) => acl.split(' '))) {
      await admin.kafka.admin().acls.create({ principal: `User:${user}`, operation, resource, name } as NewAcl)
    }
    await using session = await open(user)
    expect.soft(await violations(session, allows), permission).toEqual([])
  }
})
