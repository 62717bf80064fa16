/** Nodes on the real network with TLS and SASL, and their settings. For tests. */

import { join } from 'node:path'
import { MetricRegistry, silentLogger } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { NodeClock, NodeNetwork, NodeRandom } from '@ottla/io-node'
import { MemoryDisk } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { schemaRules } from '@ottla/registry/enforcement'
import { devProperties } from '../config/dev-properties.ts'
import { KafkaNode } from '../kafka-node.ts'
import type { KafkaNodeOptions, NodeWorld } from '../node-options.ts'
import { nodeSecurity } from './node-security.ts'

export const certificate = (name: string): string => join(import.meta.dirname, '..', '..', 'testdata', 'tls', name)

export const TLS: Readonly<Record<string, string>> = {
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': certificate('node.pem'),
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': certificate('ca.pem'),
}

/** Starts a node whose listener for clients has this protocol. */
export async function startSecured(
  protocol: string,
  config: Record<string, string>,
  more: Partial<KafkaNodeOptions> = {},
  { disk, logger = silentLogger }: Partial<Pick<NodeWorld, 'disk' | 'logger'>> = {},
): Promise<KafkaNode> {
  const clock = new NodeClock()
  const parsed = new BrokerConfig(
    devProperties({
      logDir: '/kafka',
      kafkaPort: 0,
      config: {
        listeners: `CLIENTS://127.0.0.1:0,CONTROLLER://127.0.0.1:9093`,
        'inter.broker.listener.name': 'CLIENTS',
        'listener.security.protocol.map': `CLIENTS:${protocol},CONTROLLER:PLAINTEXT`,
        ...config,
      },
    }),
  )
  return await KafkaNode.start({
    recordRules: schemaRules,
    config: parsed,
    world: {
      clock,
      random: new NodeRandom(),
      disk: disk ?? new MemoryDisk(clock),
      network: new NodeNetwork(),
      security: nodeSecurity(parsed, clock, logger),
      logger,
    },
    metrics: new MetricRegistry(),
    formatIfEmpty: true,
    bindControllerListeners: false,
    ...more,
  })
}

export function addressOf(node: KafkaNode, listener = 'CLIENTS'): string {
  return `localhost:${node.addresses.get(listener)!.port}`
}

/** The users are admin, who may do everything, and carol. Each password is `NAME-canary`. */
export const WITH_USERS: Readonly<Record<string, string>> = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'connection.failed.authentication.delay.ms': '1',
  'listener.name.clients.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="admin-canary" user_admin="admin-canary" user_carol="carol-canary";',
}

/** A client for a node with `WITH_USERS`. */
export function loginAs(node: KafkaNode, username: string, more: Partial<KafkaOptions> = {}): Kafka {
  const sasl = { mechanism: 'plain', username, password: `${username}-canary` } as const
  return new Kafka({ brokers: [addressOf(node)], sasl, missingTopicTimeoutMs: 0, logger: 'error', ...more })
}
