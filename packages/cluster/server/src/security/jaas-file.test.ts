import { parseProperties } from '@ottla/base'
import { BrokerConfig } from '@ottla/metadata'
import { expect, it } from 'vitest'
import { withJaasFile } from './jaas-file.ts'
import { jaasOf } from './jaas-settings.ts'
import { plainUsersOf } from './sasl-settings.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'

function load(file: string, lines = ''): Promise<BrokerConfig> {
  const properties = parseProperties(`
    process.roles=broker
    node.id=1
    controller.quorum.voters=2@localhost:9090
    controller.listener.names=CONTROLLER
    listeners=CLIENTS://:9092,PLAINTEXT://:9091
    listener.security.protocol.map=CONTROLLER:PLAINTEXT,CLIENTS:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT
    sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
    ${lines}`)
  const environment = { KAFKA_OPTS: '-Xmx1g -Djava.security.auth.login.config=/jaas.conf -Dother=1' }
  return withJaasFile(new BrokerConfig(properties), environment, () => Promise.resolve(file))
}

it('skips comments and other sections, but keeps punctuation within quotes', async () => {
  const config = await load(`
    // Don't edit.
    KafkaServer {
      ${PLAIN} /* user_old="x"
      */ user_alice="a//b;}/*c*/" // user_bob="y"
      ;
    };
    Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="zk"; };
    Empty {};`)
  expect(jaasOf(config, 'CLIENTS', 'PLAIN')).toEqual(new Map([['user_alice', 'a//b;}/*c*/']]))
})

it('accepts a SCRAM module that is repeated for each of its mechanisms', async () => {
  const scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b";'
  const config = await load(`KafkaServer { ${PLAIN}; ${scram}\n ${scram} };`)
  expect(jaasOf(config, 'CLIENTS', 'SCRAM-SHA-512')?.get('username')).toBe('a')
})

it("prefers server.properties, then the listener's section", async () => {
  const file = `KafkaServer { ${PLAIN} user_a="x"; }; clients.KafkaServer { ${PLAIN} user_b="x"; };`
  expect(plainUsersOf(await load(file))).toEqual(['User:b'])
  const inline = `listener.name.clients.plain.sasl.jaas.config=${PLAIN} user_c="x";`
  expect(plainUsersOf(await load(file, inline))).toEqual(['User:c'])
})

it.each([
  [`KafkaServer { ${PLAIN} user_a="canary" };`, 'malformed'],
  [`KafkaServer { ${PLAIN} user_a="canary"; user_b="canary"; };`, 'malformed'],
  [`KafkaServer { ${PLAIN} user_a="canary"; }; KafkaServer {};`, 'malformed'],
  [`/* KafkaServer { ${PLAIN} user_a="canary"; };`, 'malformed'],
  [`KafkaClient { ${PLAIN} user_a="canary"; };`, 'no section'],
  [`KafkaServer { ${PLAIN} user_a="canary"; com.example.Ldap required; };`, 'com.example.Ldap'],
  [`KafkaServer { ${PLAIN} user_a="\${canary.password}"; };`, 'system property'],
  [`KafkaServer { ${PLAIN} user_a="canary"; ${PLAIN} user_a="b"; };`, 'exactly one'],
  ['KafkaServer {};', 'exactly one'],
])('rejects %s', async (file, message) => {
  await expect(load(file)).rejects.toThrow(message)
  await expect(load(file)).rejects.not.toThrow('canary')
})
