/** A real cluster for the tests of an HTTP service. Everything stops when the test ends. */
import { Kafka, type KafkaOptions } from '@ottla/client'
import { type RunningKafka, type StartKafkaOptions, startKafka } from '@ottla/testing'
import { onTestFinished } from 'vitest'
import type { LazyService } from '../services/lazy-service.ts'

type BrokerProperties = NonNullable<StartKafkaOptions['config']>

/** SASL and ACLs, with the super user `admin` and the unprivileged `bob`. Both have the password `secret`. */
export const SECURED: BrokerProperties = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256,PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="secret" user_bob="secret";',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
}

/** Also accepts the unsigned tokens of `bearer`. */
export const SECURED_WITH_OAUTH: BrokerProperties = {
  ...SECURED,
  'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
  'listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class':
    'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler',
}

export function basic(name: string, password = 'secret'): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}` }
}

export function bearer(subject: string, expiresAtSeconds = 4e9): { authorization: string } {
  const encode = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url')
  return {
    authorization: `Bearer ${encode({ alg: 'none' })}.${encode({ sub: subject, iat: 1, exp: expiresAtSeconds })}.`,
  }
}

export interface ServiceCluster {
  readonly cluster: RunningKafka
  /** A client with all permissions. */
  readonly kafka: Kafka
  /** Options for a service of this cluster on a free port. */
  readonly serviceOptions: { host: string; port: number; cluster: KafkaOptions; registry: string | undefined }
}

export async function startCluster(options: StartKafkaOptions): Promise<ServiceCluster> {
  const cluster = await startKafka(options)
  onTestFinished(() => cluster.stop())
  const isSecured = options.config?.['listeners'] !== undefined
  const client: KafkaOptions = {
    brokers: cluster.brokers,
    logger: 'error',
    ...(isSecured && { sasl: { mechanism: 'plain', username: 'admin', password: 'secret' } }),
  }
  const registry = options.registry === true ? cluster.registryUrl : undefined
  const kafka = new Kafka({ ...client, registry })
  onTestFinished(() => kafka.close())
  return { cluster, kafka, serviceOptions: { host: '127.0.0.1', port: 0, cluster: client, registry } }
}

/** Resolves when the service handles requests, and closes it before its cluster stops. */
export async function openForTest<S extends LazyService>(starting: Promise<S>): Promise<S> {
  const service = await starting
  onTestFinished(() => service.close())
  await service.open()
  return service
}
