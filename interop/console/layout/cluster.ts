/** A cluster with the longest names and the largest numbers that the console must fit. */
import { Kafka } from '@ottla/client'
import { onTestFinished } from 'vitest'
import { type Page, send } from '../browser.ts'

/** Browsers can break a line at a hyphen, so the names have none. */
function longName(start: string, length: number, end = '.v1'): string {
  return start.padEnd(length - end.length, '.eu_west_1.billing.domain_events') + end
}

export const TOPIC: string = longName('orders', 249)
export const DEAD_LETTER_TOPIC: string = longName('payments', 200, '.dlq')
export const ACTIVE_GROUP: string = longName('invoicing', 160)
export const STOPPED_GROUP: string = longName('reporting', 160)
export const SHARE_GROUP: string = longName('labelling', 160)
export const SUBJECT: string = `${TOPIC}-value`
export const CONNECTOR: string = longName('archive', 120)
export const SOURCE: string = longName('import', 120)
export const TRANSACTIONAL_ID: string = longName('checkout', 120)
export const USER: string = '0f3a9c1e'.repeat(8)
export const HELPER_TOPICS: readonly string[] = [
  '_confluent-metrics',
  '_ottla_audit',
  'mm2-offset-syncs.dr.internal',
  'payments.dlq.redriven',
  'totals-by-day-repartition',
  'totals-store-changelog',
  'totals-topology-reports',
]
const CLIENT_ID = longName('worker', 120)
const PRINCIPAL = `User:CN=${USER},OU=payments,O=example`
const HOST = '2001:db8:85a3:8d3:1319:8a2e:370:7348'
const DAY_MS = 86_400_000

export async function fillCluster(page: Page, kafka: Kafka): Promise<void> {
  const { topics, quotas } = kafka.admin()
  const names = [DEAD_LETTER_TOPIC, 'audit', 'prod.eu-west-1.billing.domain-events.account-created.v1']
  await Promise.all([...names, ...HELPER_TOPICS].map((name) => topics.create({ name, partitions: 1 })))
  await topics.create({ name: TOPIC, partitions: 3 })
  for (let index = 0; index < 12; index++) {
    const key = JSON.stringify({ tenant: USER, id: index })
    const value = JSON.stringify({ id: index, customer: USER, status: 'paid', total: 1234.5 })
    await kafka.producer().send(TOPIC, { partition: index % 3, key, value, timestamp: Date.now() - 3 * DAY_MS })
  }
  const headers = {
    // A topic with tagged fields would mask the reason.
    '__dlq.errors.topic': longName('payments', 196),
    '__dlq.errors.group': ACTIVE_GROUP,
    '__dlq.errors.message': `No account exists for ${longName('customer', 120)}`,
  }
  await kafka.producer().send(DEAD_LETTER_TOPIC, { key: USER, value: 'failed', headers })
  await quotas.set({ user: USER, 'client-id': CLIENT_ID }, { producer_byte_rate: 5_000_000_000 })

  await page.goto('/')
  const offsets = [0, 1, 2].map((partition) => ({ topic: TOPIC, partition, offset: '0' }))
  await send(page, 'POST', `/api/groups/${STOPPED_GROUP}/offsets`, { offsets })
  await send(page, 'POST', `/api/topics/${TOPIC}/catalog`, { owner: USER, description: TOPIC, tags: ['gdpr'] })
  await send(page, 'POST', '/api/users', { name: USER, password: 'secret' })
  for (const name of ['id', longName('field', 100).replaceAll('.', '_')]) {
    const fields = [{ name, type: 'string', default: '', 'confluent:tags': ['PII'] }]
    const schema = JSON.stringify({ type: 'record', name: 'Order', fields })
    await send(page, 'POST', `/api/schemas/${SUBJECT}/versions`, { type: 'AVRO', text: schema })
  }
  const settings = { 'connector.class': 'FileStreamSink', topics: `${TOPIC},imported`, file: '/dev/null' }
  await send(page, 'POST', '/api/connectors', { name: CONNECTOR, settings })
  const source = { 'connector.class': 'FileStreamSource', topic: 'imported', file: import.meta.filename }
  await send(page, 'POST', '/api/connectors', { name: SOURCE, settings: source })
}

/** Keeps a consumer, a share consumer and a transaction open until the test ends. */
export async function startClients(bootstrap: string): Promise<void> {
  const kafka = new Kafka({ brokers: [bootstrap], clientId: CLIENT_ID, logger: 'error' })
  const consumers = [
    kafka.consumer({ groupId: ACTIVE_GROUP, topics: [TOPIC] }),
    kafka.shareConsumer({ groupId: SHARE_GROUP, topics: [TOPIC] }),
  ]
  const running = consumers.map((consumer) => consumer.run({ eachRecord: async () => {} }))
  const producer = kafka.producer({ transactionalId: TRANSACTIONAL_ID, transactionTimeoutMs: 600_000 })
  const transaction = await producer.beginTransaction()
  await transaction.send(TOPIC, { partition: 2, key: JSON.stringify({ tenant: USER }), value: 'uncommitted' })
  onTestFinished(async () => {
    await transaction.abort()
    await Promise.all([...consumers.map((consumer) => consumer.close()), ...running])
    await kafka.close()
  })
}

const ACL = {
  principal: PRINCIPAL,
  host: HOST,
  permission: 'allow',
  operation: 'read',
  resource: 'topic',
  pattern: 'literal',
  name: TOPIC,
}
const PROGRESS = { state: 'mirroring', lag: 987_654, lagMs: 3 * DAY_MS, lastContactMs: Date.now() }

/** Fields that replace those of a response, for features that `ottla dev` runs without. */
const OVERRIDES: Readonly<Record<string, object>> = {
  '/api/acls': { acls: [ACL] },
  '/api/mirrors': {
    mirrors: [
      {
        ...PROGRESS,
        name: longName('recovery', 80),
        from: `${longName('kafka', 80)}:9092`,
        topics: '.*',
        problems: [],
        warnings: [],
        waitingFor: null,
        partitions: [{ ...PROGRESS, topic: TOPIC, partition: 0, reason: null, gap: null }],
      },
    ],
  },
  [`/api/topics/${TOPIC}/usage`]: {
    uses: [
      {
        topic: TOPIC,
        action: 'consumed',
        principal: PRINCIPAL,
        clientId: CLIENT_ID,
        hosts: [HOST],
        bytes: 987e9,
        partitions: [0, 1, 2].map((partition) => ({ partition, from: 9e12, to: 9e12 + 100 })),
        firstTime: Date.now() - 300 * DAY_MS,
        lastTime: Date.now() - 200 * DAY_MS,
      },
    ],
  },
}

function enlargeNumbers(json: string): string {
  return json
    .replaceAll(/"(start|end|committed|offset|before)":"(\d+)"/g, (_, field, value) => `"${field}":"${9e12 + +value}"`)
    .replaceAll(/"(records|unread|bytes)":"[1-9]\d*"/g, '"$1":"987654"')
    .replaceAll(/"(written|perSecond|requests|bytesIn|bytesOut)":[\d.e-]+/g, '"$1":987654')
}

/** Rewrites the API's responses, because real offsets of 13 digits would take days to produce. */
export async function exaggerateResponses(page: Page, isReadOnly: () => boolean): Promise<void> {
  await page.route('**/api/**', async (route) => {
    const { pathname } = new URL(route.request().url())
    const user = { user: `User:${USER}`, access: { role: 'admin', isReadOnly: isReadOnly() } }
    const override = pathname === '/api/overview' ? user : OVERRIDES[pathname]
    try {
      const response = await route.fetch()
      const text = enlargeNumbers(await response.text())
      const body = override === undefined ? text : JSON.stringify({ ...JSON.parse(text), ...override })
      await route.fulfill({ response, body })
    } catch {
      // The browser has left the page.
    }
  })
}
