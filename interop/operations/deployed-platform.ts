// One scenario through all services, for Compose and for Helm.
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import { commandOutput } from '../harness/process.ts'

const POLL = { timeout: 120_000, interval: 1000 }
const PORTS = { registry: 8081, gateway: 8082, connect: 8083, sql: 8088 }
const ORDER = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'customer', type: 'string' },
    { name: 'total', type: 'int' },
  ],
}

type Service = keyof typeof PORTS

interface Deployment {
  readonly hostOf: (service: Service) => string
  /** The authority of the services' certificate. */
  readonly ca: string
  readonly adminPassword: string
  /** The registry's `host:port` as seen from the broker. */
  readonly registry: string
  /** Runs `ottla` as admin. */
  readonly ottla: (line: string) => Promise<string>
}

export class DeployedPlatform {
  readonly #deployment: Deployment
  readonly #caFile = join(mkdtempSync(join(tmpdir(), 'platform-')), 'ca.pem')
  #total = 0

  constructor(deployment: Deployment) {
    this.#deployment = deployment
    writeFileSync(this.#caFile, deployment.ca)
  }

  async expectLoginRequired(): Promise<void> {
    const paths = { registry: '/subjects', gateway: '/topics', connect: '/connectors', sql: '/metrics' }
    for (const [service, path] of Object.entries(paths)) {
      await expect(this.#curl(this.#url(service as Service, path))).rejects.toThrow(/error: 401/)
    }
  }

  /** A user without ACLs gains nothing from the accounts of the services. */
  async expectPermissionsApply(kafka: Kafka): Promise<void> {
    await kafka.admin().users.setPassword('bob', { password: 'bob-secret', mechanism: 'scram-sha-512' })
    const asBob = (service: Service, path: string, ...args: string[]) =>
      this.#curl(this.#url(service, path), '--user', 'bob:bob-secret', ...args)
    await expect.poll(() => asBob('gateway', '/topics'), POLL).not.toContain('orders')
    await expect(asBob('registry', '/subjects/orders-value/versions')).rejects.toThrow(/error: 403/)
    await expect(asBob('connect', '/connectors')).rejects.toThrow(/error: 403/)
    const query = () => asBob('sql', '/query-stream', '--json', JSON.stringify({ sql: 'select * from sales;' }))
    await expect(query()).rejects.toThrow(/error: 40[03]/)
    await this.#deployment.ottla('acl add read --user bob --topic *')
    await expect.poll(query, POLL).toContain('alice')
  }

  async registerSchema(subject: string, host?: string): Promise<void> {
    await this.#request(this.#url('registry', `/subjects/${subject}/versions`, host), { schema: JSON.stringify(ORDER) })
  }

  async startQuery(): Promise<void> {
    const { adminPassword, registry } = this.#deployment
    await this.#deployment.ottla('topic create orders -p 6')
    await this.registerSchema('orders-value')
    await this.#deployment.ottla(`schema enforce orders-value --registry https://admin:${adminPassword}@${registry}`)
    await this.#request(this.#url('sql', '/ksql'), {
      ksql: `create stream orders with (kafka_topic = 'orders', value_format = 'AVRO');
        create table sales as select customer, sum(total) as total from orders group by customer;`,
    })
  }

  /** The gateway encodes an order with the registry's schema, and the query adds it to all earlier ones. */
  async expectOrderCounted(): Promise<void> {
    this.#total += 12
    const records = [{ key: 'alice', value: { customer: 'alice', total: 12 } }]
    await this.#request(this.#url('gateway', '/topics/orders/records'), { records })
    const sql = "select total from sales where customer = 'alice';"
    await expect
      .poll(() => this.#request(this.#url('sql', '/query-stream'), { sql }), POLL)
      .toContain(`[${this.#total}]`)
  }

  async expectConnectorRuns(): Promise<void> {
    await this.#deployment.ottla('topic create users')
    await this.#deployment.ottla('acl add write --user ottla-connect --topic users')
    const config = { 'connector.class': 'DatagenConnector', 'kafka.topic': 'users', quickstart: 'users' }
    await this.#request(this.#url('connect', '/connectors'), { name: 'fake-users', config })
    const records = this.#url('gateway', '/topics/users/partitions/0/records?offset=0')
    await expect.poll(() => this.#request(records), POLL).toContain('userid')
  }

  async expectConsoleShowsServices(): Promise<void> {
    for (const [path, text] of Object.entries({ schemas: 'orders-value', connectors: 'fake-users', sql: 'SALES' })) {
      await expect.poll(() => this.#request(`http://127.0.0.1:8080/api/${path}`), POLL).toContain(text)
    }
  }

  #url(service: Service, path: string, host = this.#deployment.hostOf(service)): string {
    return `https://${host}:${PORTS[service]}${path}`
  }

  #request(url: string, body?: object): Promise<string> {
    const data = body === undefined ? [] : ['--json', JSON.stringify(body)]
    return this.#curl(url, '--user', `admin:${this.#deployment.adminPassword}`, ...data)
  }

  #curl(...args: readonly string[]): Promise<string> {
    return commandOutput('curl', ['-sS', '--fail-with-body', '--noproxy', '*', '--cacert', this.#caFile, ...args])
  }
}
