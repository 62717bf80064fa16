import { type Acl, Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, onTestFinished } from 'vitest'
import { serveConsole } from '../console.test-support.ts'

interface Reply {
  readonly status: number
  /** The last line. */
  readonly body: unknown
}

/** Calls the API below `/api/topics/`. */
export async function callApi(url: string, path: string, method = 'GET', body?: object): Promise<Reply> {
  const sent = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
  const response = await fetch(`${url}/api/topics/${path}`, { method, ...sent })
  return { status: response.status, body: JSON.parse((await response.text()).trim().split('\n').at(-1)!) as unknown }
}

type Allow = (topic: string, ...operations: Acl['operation'][]) => Promise<void>

/** A console whose user is no administrator. The user may do everything with a topic, until `allowOnly` names it. */
export async function openGuardedConsole(
  topics: string[],
  registry?: string,
): Promise<{ url: string; kafka: Kafka; allowOnly: Allow }> {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  const broker = await startKafka({ topics, config })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await broker.stop()
  })
  const { acls } = kafka.admin()
  const allowOnly: Allow = async (name, ...operations) => {
    const rule = { resource: 'topic', name, host: '*', pattern: 'literal', permission: 'allow' } as const
    await acls.delete({ resource: 'topic', name })
    await acls.create([
      { ...rule, principal: 'User:other', operation: 'all' },
      ...operations.map((operation) => ({ ...rule, principal: 'User:ANONYMOUS', operation })),
    ])
    await expect.poll(() => acls.list({ resource: 'topic', name })).toHaveLength(1 + operations.length)
  }
  const rights = { maySeeCluster: false, isAdministrator: false }
  return {
    url: await serveConsole(broker.bootstrapServers, registry, undefined, undefined, { rights }),
    kafka,
    allowOnly,
  }
}
