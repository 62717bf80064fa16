// biome-ignore-all lint/suspicious/noTemplateCurlyInString: references to config providers have this syntax

import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseProperties } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { NodeClock, NodeNetwork } from '@ottla/io-node'
import { MemoryDisk } from '@ottla/io-sim'
import { BrokerConfig, brokerConfigs } from '@ottla/metadata'
import { PeerConnection } from '@ottla/net'
import { SaslAuthenticateRequestType, SaslHandshakeRequestType } from '@ottla/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { refuseIgnoredSecuritySettings, refuseIgnoredStoredConfigs } from './ignored-settings.ts'
import { refuseJvmSecurityOptions } from './jvm-options.ts'
import { addressOf, certificate, loginAs, startSecured, TLS, WITH_USERS } from './secured.test-support.ts'
import { securityWarnings } from './security-warnings.ts'

const JAAS = 'listener.name.clients.plain.sasl.jaas.config'

function brokerWith(lines: string): BrokerConfig {
  return new BrokerConfig(
    parseProperties(`
      process.roles=broker
      node.id=1
      controller.quorum.voters=2@localhost:9090
      controller.listener.names=CONTROLPLANE-9090
      listeners=CLIENTS://:9092,NODES://:9091
      inter.broker.listener.name=NODES
      listener.security.protocol.map=CONTROLPLANE-9090:SSL,CLIENTS:SASL_SSL,NODES:PLAINTEXT,UNUSED:SSL
      sasl.enabled.mechanisms=PLAIN,OAUTHBEARER
      ${lines}`),
  )
}

it.each([
  'principal.builder.class=com.example.Builder',
  'listener.name.clients.principal.builder.class=com.example.DefaultKafkaPrincipalBuilder',
  'listener.name.clients.plain.sasl.server.callback.handler.class=com.example.Ldap',
  'sasl.login.class=com.example.Login',
  'sasl.oauthbearer.jwt.validator.class=com.example.Validator',
  'ssl.trustmanager.algorithm=Spiffe',
  'listener.name.client.ssl.client.auth=required',
  'listener.name.CLIENTS.ssl.client.auth=required',
  'listener.name.clients.plain.ssl.client.auth=required',
  'listener.name.clients.scram.sha.512.sasl.jaas.config=ScramLoginModule required;',
  'listener.name.clients.super.users=User:carol',
  'listeners.name.clients.ssl.client.auth=required',
  'oauthbearer.sasl.oauthbearer.expected.issuer=idp',
  'ssl.client.authentication=required',
  'authoriser.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:${ADMIN}',
  'sasl.oauthbearer.expected.audience=${env:AUDIENCE',
  'cfg.super.users=User:admin',
  'connection.max.reauth.ms=1000',
  `${JAAS}=com.example.LdapLoginModule required user_admin="canary";`,
  `${JAAS}=PlainLoginModule required user_admin="canary" usr_bob="canary";`,
  `${JAAS}=PlainLoginModule required user_bob="canary" user_admin="\${env:PASSWORD}";`,
  'delegation.token.secret.key=${SECRET}',
  'listener.name.clients.ssl.client.auth=required',
])('refuses to start with %s', async (line) => {
  const [key, value] = [...parseProperties(line)][0]!
  const message = await startSecured('SASL_PLAINTEXT', { ...WITH_USERS, [key]: value }).then(
    (node) => node.stop().then(() => 'started'),
    (error: Error) => error.message,
  )
  expect(message).toContain(`${key} `)
  expect(message).not.toContain('canary')
})

it.each([
  'principal.builder.class=',
  'ssl.secure.random.implementation=SHA1PRNG',
  'ssl.keystore.filename=node.jks',
  'security.protocol=SSL',
  'ssl.principal.mapping.rules=RULE:^CN=(?<user>.*)$/${user}/',
  'allow.everyone.if.no.acl.found=true',
  'sasl.kerberos.service.name=kafka',
  'confluent.metrics.reporter.ssl.truststore.location=ca.jks',
  'listener.name.controlplane-9090.ssl.client.auth=required',
  'listener.name.unused.principal.builder.class=com.example.Builder',
  'listener.name.missing.max.connections=5',
  'listener.name.clients.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true;',
  'listener.name.clients.oauthbearer.sasl.login.callback.handler.class=com.example.Login',
  'listener.name.clients.oauthbearer.sasl.jaas.config=OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=a;',
])('accepts the harmless %s', (line) => {
  expect(() => refuseIgnoredSecuritySettings(brokerWith(line))).not.toThrow()
})

it("accepts each of Kafka's defaults", () => {
  const defaults = [...brokerConfigs.values()].map(({ name, defaultValue }) => [name, defaultValue ?? ''] as const)
  const properties = new Map([...defaults.filter(([, value]) => value !== ''), ...brokerWith('').properties])
  properties.delete('security.inter.broker.protocol')
  expect(() => refuseIgnoredSecuritySettings(new BrokerConfig(properties))).not.toThrow()
})

it.each([['javax.net.ssl.trustStore', 'ssl.truststore.location=ca.pem']])(
  'rejects %s in KAFKA_OPTS unless server.properties overrides it',
  (property, override) => {
    const environment = { KAFKA_OPTS: `-Xmx1g -D${property}=/etc/kafka/file` }
    expect(() => refuseJvmSecurityOptions(brokerWith(''), environment)).toThrow(property)
    expect(() => refuseJvmSecurityOptions(brokerWith(override), environment)).not.toThrow()
  },
)

it('applies the session lifetime of a single mechanism', async () => {
  const config = { ...WITH_USERS, 'listener.name.clients.plain.connections.max.reauth.ms': '60000' }
  await using node = await startSecured('SASL_PLAINTEXT', config)
  const address = node.addresses.get('CLIENTS')!
  const peer = await PeerConnection.connect({
    network: new NodeNetwork(),
    address,
    clock: new NodeClock(),
    clientId: null,
  })
  await peer.request(
    SaslHandshakeRequestType,
    SaslHandshakeRequestType.response,
    1,
    SaslHandshakeRequestType.create({ mechanism: 'PLAIN' }),
    5000,
  )
  const request = SaslAuthenticateRequestType.create({ authBytes: Buffer.from('\0carol\0carol-canary') })
  const response = await peer.request(
    SaslAuthenticateRequestType,
    SaslAuthenticateRequestType.response,
    1,
    request,
    5000,
  )
  peer.close()
  expect(response.sessionLifetimeMs).toBe(60_000)
})

it('refuses to deny access by default without an authorizer', () => {
  const config = brokerWith('allow.everyone.if.no.acl.found=false')
  expect(() => refuseIgnoredSecuritySettings(config)).toThrow('authorizer.class.name')
})

it('accepts dynamic configs that only tune a login that a node never performs', async () => {
  await using node = await startSecured('SASL_PLAINTEXT', WITH_USERS)
  await using kafka = loginAs(node, 'admin')
  const set = { 'sasl.kerberos.min.time.before.relogin': '58000', 'sasl.login.refresh.buffer.seconds': '100' }
  await kafka.admin().configs.change({ type: 'broker', name: '1' }, { set })
  expect(() => refuseIgnoredStoredConfigs(node.config, new Map(Object.entries(set)))).not.toThrow()
})

it('rejects dynamic security configs that would be ignored', async () => {
  await using node = await startSecured('SASL_PLAINTEXT', WITH_USERS)
  await using kafka = loginAs(node, 'admin')
  for (const [key, value] of parseProperties(`
    ssl.client.auth=required
    listener.name.clients.ssl.client.auth=required
    listener.name.clients.sasl.enabled.mechanisms=SCRAM-SHA-256
    listener.name.clients.principal.builder.class=com.example.Builder
    listener.name.clients.ssl.truststore.locaton=ca.pem
    super.users=User:carol`)) {
    const change = kafka.admin().configs.change({ type: 'broker', name: '1' }, { set: { [key]: value } })
    await expect(change).rejects.toThrow(`only from server.properties: [${key}]`)
  }
})

it.each([
  ['listener.name.clients.ssl.client.auth=required', 'ssl.client.auth=required'],
  ['sasl.enabled.mechanisms=PLAIN', ''],
  [`${JAAS}=PlainLoginModule required user_admin="new";`, `${JAAS}=PlainLoginModule required user_admin="old";`],
])('rejects the stored config %s until server.properties repeats it', (line, written) => {
  const stored = parseProperties(line)
  expect(() => refuseIgnoredStoredConfigs(brokerWith(written), stored)).toThrow(`[${line.split('=')[0]}]`)
  expect(() => refuseIgnoredStoredConfigs(brokerWith(line), stored)).not.toThrow()
})

it('accepts stored configs that take effect, repeat a default or are unused', () => {
  const stored = parseProperties(`
    listener.name.clients.ssl.keystore.location=new.pem
    listener.name.clients.ssl.key.password=secret
    listener.name.unused.ssl.client.auth=required
    ssl.client.auth=none
    log.retention.ms=1000`)
  expect(() => refuseIgnoredStoredConfigs(brokerWith(''), stored)).not.toThrow()
})

it('starts with less security than the metadata log specifies only if told to', async () => {
  const disk = new MemoryDisk(new NodeClock())
  {
    await using node = await startSecured('SASL_PLAINTEXT', WITH_USERS, {}, { disk })
    await using kafka = loginAs(node, 'admin')
    const set = { 'listener.security.protocol.map': 'CLIENTS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT' }
    await kafka.admin().configs.change({ type: 'broker', name: '1' }, { set })
  }
  const restart = (config = {}) => startSecured('PLAINTEXT', config, {}, { disk }).then((node) => node.stop())
  await expect(restart()).rejects.toThrow('[listener.security.protocol.map]')
  await restart({ 'ottla.ignore.stored.security.configs': 'true' })
})

it.for([
  ['truststore', 'ca.pem'],
  ['keystore', 'node.pem'],
] as const)('does not fall back to the static %s when the dynamic one is unreadable', async ([kind, file]) => {
  const directory = mkdtempSync(join(tmpdir(), 'ottla-store-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const store = join(directory, file)
  copyFileSync(certificate(file), store)
  const disk = new MemoryDisk(new NodeClock())
  {
    await using node = await startSecured('SSL', TLS, {}, { disk })
    await using kafka = new Kafka({ brokers: [addressOf(node)], tls: { ca: readFileSync(certificate('ca.pem')) } })
    const set = { [`listener.name.clients.ssl.${kind}.location`]: store }
    await kafka.admin().configs.change({ type: 'broker', name: '1' }, { set })
  }
  const restart = (config = {}) => startSecured('SSL', { ...TLS, ...config }, {}, { disk }).then((node) => node.stop())
  await restart()
  rmSync(store)
  await expect(restart()).rejects.toThrow(store)
  await restart({ 'ottla.ignore.stored.security.configs': 'true' })
})

it.each(['create.topic.policy.class.name', 'alter.config.policy.class.name'])(
  '%s stops a controller, and only warns on a broker',
  async (key) => {
    await expect(startSecured('PLAINTEXT', { [key]: 'com.example.Policy' })).rejects.toThrow('ottla.topic.policy.')
    const broker = brokerWith(`${key}=com.example.Policy`)
    expect(() => refuseIgnoredSecuritySettings(broker)).not.toThrow()
    expect(securityWarnings(broker).join()).toContain('only controllers enforce')
  },
)
