/** Nodes whose users have passwords. */
import { MetricRegistry, silentLogger } from '@ottla/base'
import { CHILD_CODE } from '@ottla/cli/test-support'
import { RunningNode } from '@ottla/host'
import { MemoryDisk } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { devProperties, NodeClock } from '@ottla/server'
import { onTestFinished } from 'vitest'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
export const USERS: string = `${PLAIN} username="admin" password="admin-secret" user_admin="admin-secret" user_alice="alice-secret";`
export const ADMIN: { authorization: string } = basic('admin:admin-secret')
export const ALICE: { authorization: string } = basic('alice:alice-secret')

export function basic(user: string): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(user).toString('base64')}` }
}

export async function start(config: Readonly<Record<string, string>>): Promise<RunningNode> {
  const clock = new NodeClock()
  const running = await RunningNode.start({
    config: new BrokerConfig(
      devProperties({
        logDir: '/kafka',
        kafkaPort: 0,
        config: {
          'connection.failed.authentication.delay.ms': '1',
          'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
          'super.users': 'User:admin;User:ANONYMOUS',
          ...config,
        },
      }),
    ),
    clock,
    disk: new MemoryDisk(clock),
    logger: silentLogger,
    metrics: new MetricRegistry(),
    http: { host: '127.0.0.1', port: 0 },
    childCode: CHILD_CODE,
    remedies: { port: () => '', directory: '' },
    node: { formatIfEmpty: true, bindControllerListeners: config['process.roles'] === 'controller' },
  })
  onTestFinished(() => running.close())
  return running
}

/** A broker whose users are admin and alice. */
export async function startBroker(config: Readonly<Record<string, string>> = {}): Promise<RunningNode> {
  return await start({
    listeners: 'CLIENTS://127.0.0.1:0,CONTROLLER://127.0.0.1:9093',
    'inter.broker.listener.name': 'CLIENTS',
    'listener.security.protocol.map': 'CLIENTS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.clients.plain.sasl.jaas.config': USERS,
    ...config,
  })
}
