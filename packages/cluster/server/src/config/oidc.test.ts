import { BrokerConfig } from '@ottla/metadata'
import { expect, it } from 'vitest'
import { devProperties } from './dev-properties.ts'
import { nodeOidcSettingsOf } from './oidc.ts'

function parse(oidc: Record<string, string>, broker: Record<string, string> = {}) {
  const all = {
    issuer: 'https://login.example.com',
    'client.id': 'console',
    'public.url': 'https://kafka.example.com/',
    ...oidc,
  }
  const config = {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'ottla.oauthbearer.deny.local.users': 'true',
    ...broker,
    ...Object.fromEntries(Object.entries(all).map(([name, value]) => [`ottla.console.oidc.${name}`, value])),
  }
  return nodeOidcSettingsOf(new BrokerConfig(devProperties({ logDir: '/data', kafkaPort: 9092, config })))
}

it('always requests the openid scope', () => {
  expect(parse({ scope: 'kafka offline_access' })).toMatchObject({
    scope: 'openid kafka offline_access',
    publicUrl: 'https://kafka.example.com',
  })
})

it.each([
  ['client.secret', 'hunter2', 'is not a known setting'],
  ['client.id', '', 'also requires ottla.console.oidc.client.id'],
  ['issuer', 'http://login.example.com', 'must be an https URL'],
  ['issuer', 'https://a:hunter2@login.example.com', 'without credentials'],
  ['issuer', 'https://login.example.com/.well-known/openid-configuration', 'must end before'],
  ['public.url', 'http://kafka.example.com', 'must be an https URL'],
  ['public.url', 'https://example.com/a"b', 'must look like /kafka'],
  ['public.url', 'https://example.com/api', 'cannot begin with /api'],
])('rejects %s=%s', (name, value, message) => {
  expect(() => parse({ [name]: value })).toThrow(message)
  expect(() => parse({ [name]: value })).not.toThrow('hunter2')
})

it('requires a listener that verifies signed tokens', () => {
  expect(() => parse({}, { 'sasl.enabled.mechanisms': 'PLAIN' })).toThrow('requires a SASL listener with OAUTHBEARER')
  const handler = 'listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class'
  expect(() => parse({}, { [handler]: 'OAuthBearerUnsecuredValidatorCallbackHandler' })).toThrow(
    'requires signed tokens',
  )
})

it('requires an explicit choice of whether tokens may authenticate as local users', () => {
  const key = 'ottla.oauthbearer.deny.local.users'
  expect(() => parse({}, { [key]: '' })).toThrow(`requires ${key}=true`)
  expect(parse({}, { [key]: 'false' })).not.toBeNull()
})
