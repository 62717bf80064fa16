import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { isSecretName } from '@ottla/base'
import type { OauthBearerOptions } from '@ottla/client'
import { NodeNetwork } from '@ottla/io-node'
import { expect, it } from 'vitest'
import { type Props, readConfig } from '../config/read.ts'
import { loadConnectionOptions } from '../connectors/mirror/clusters.ts'
import { Allowlist } from './allowlist.ts'
import { workerConfig } from './settings.ts'

const BROKER = 'b-1.shop.c2.kafka.eu-west-1.amazonaws.com:9098'
const TOKEN_URL = 'https://login.example.com/token'
const GRANTS = { 'ottla.connector.allowed.token.urls': TOKEN_URL, 'ottla.connector.allowed.iam.brokers': BROKER }
const COMMON = { 'bootstrap.servers': BROKER, 'security.protocol': 'SASL_SSL' }

const jaas = (options: string): Props => ({ 'sasl.jaas.config': `OAuthBearerLoginModule required ${options};` })
const oauth = (url: string, options = ''): Props => ({
  ...COMMON,
  'sasl.mechanism': 'OAUTHBEARER',
  'sasl.oauthbearer.token.endpoint.url': url,
  ...jaas(`clientId=a clientSecret=b ${options}`),
})
const IAM = { ...COMMON, 'sasl.mechanism': 'AWS_MSK_IAM' }
const IAM_OVER_OAUTH = {
  ...COMMON,
  'sasl.mechanism': 'OAUTHBEARER',
  'sasl.login.callback.handler.class': 'software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler',
}

function connect(worker: Props, settings: Props): Promise<unknown> {
  return new Allowlist(readConfig(workerConfig, worker), false, new NodeNetwork({})).run(() =>
    loadConnectionOptions(settings),
  )
}

it.each([oauth(TOKEN_URL), IAM, IAM_OVER_OAUTH])('a token login needs a grant from the worker: %#', async (login) => {
  await expect(loadConnectionOptions(login)).rejects.toThrow('connectors may not')
  await expect(connect({}, login)).rejects.toThrow('connectors may not')
  expect(await connect(GRANTS, login)).toHaveProperty('sasl.mechanism', 'oauthbearer')
})

it.each<[Props, string]>([
  [oauth('file:///etc/passwd'), 'token.urls'],
  [oauth('http://169.254.169.254/latest/meta-data'), 'token.urls'],
  [oauth(`${TOKEN_URL}/../admin`), 'token.urls'],
  [oauth(TOKEN_URL, 'ssl.truststore.location="/etc/passwd"'), 'has the option ssl.truststore.location'],
  [{ ...IAM, 'bootstrap.servers': `${BROKER},thief:9098` }, 'iam.brokers'],
  [{ ...IAM, 'bootstrap.servers': '' }, 'iam.brokers'],
  [{ ...IAM, ...jaas('awsRoleArn="arn:aws:iam::1:role/admin"') }, 'iam.identities'],
  [{ ...IAM, ...jaas('awsProfileName=default') }, 'iam.identities'],
  [{ ...IAM, 'security.protocol': 'SASL_PLAINTEXT' }, 'requires security.protocol=SASL_SSL'],
  [{ ...IAM, 'ssl.endpoint.identification.algorithm': '' }, 'default ssl.*'],
  [{ ...IAM, 'ssl.ca.pem': 'CERTIFICATE' }, 'default ssl.*'],
])('a connector cannot exceed its grants: %#', async (settings, message) => {
  await expect(connect(GRANTS, settings)).rejects.toThrow(message)
})

it('a granted token endpoint is reachable for logins, but not for connector code', async () => {
  await using issuer = createServer((_, response) => response.end('{"access_token":"token"}'))
  await new Promise<void>((resolve) => issuer.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(issuer.address() as AddressInfo).port}`
  const config = readConfig(workerConfig, { 'ottla.connector.allowed.token.urls': url })
  const allowlist = new Allowlist(config, true, new NodeNetwork({}))
  const token = await allowlist.run(async () =>
    ((await loadConnectionOptions(oauth(url))).sasl as OauthBearerOptions).token(),
  )
  expect(token.value).toBe('token')
  await expect(allowlist.run(() => fetch(url))).rejects.toThrow('may not reach')
})

it.each(['ssl.key.pem', 'ssl.keystore.key', 'sasl.oauthbearer.client.secret'])("a mirror's %s is a secret", (name) => {
  expect(isSecretName(`source.cluster.${name}`)).toBe(true)
})
