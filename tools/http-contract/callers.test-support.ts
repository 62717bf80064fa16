/** Every component that sends HTTP requests, with a call through its own entry point and a genuine response. */
import { generateKeyPairSync, sign } from 'node:crypto'
import { devNull } from 'node:os'
import { silentLogger } from '@ottla/base'
import { oauthClientCredentials } from '@ottla/client'
import { NodeClock } from '@ottla/io-node'
import { openObjectStore } from '@ottla/object-store'
import { RegistryClient } from '@ottla/schema'
import { SqlClient } from '@ottla/sql/client'
import { onTestFinished, vi } from 'vitest'
import { callWorker } from '../../packages/app/cli/src/connect/connect-worker.ts'
import { Webhook } from '../../packages/app/cli/src/output/webhook.ts'
import { IdentityProvider } from '../../packages/app/host/src/login/oidc/identity-provider.ts'
import { registryConnection } from '../../packages/clients/client/src/registry.ts'
import { createKms } from '../../packages/clients/schema/src/encryption/kms.ts'
import { queryPeer } from '../../packages/clients/streams/src/queries/query-peer.ts'
import { createSignedTokenCheck } from '../../packages/cluster/server/src/security/signed-tokens.ts'
import { awsSigner } from '../../packages/core/object-store/src/aws.ts'
import { readConfig } from '../../packages/services/connect/src/config/read.ts'
import type { Connector, SinkConnector, SourceConnector } from '../../packages/services/connect/src/connector.ts'
import { elasticsearchSink } from '../../packages/services/connect/src/connectors/elasticsearch/sink.ts'
import { Endpoint } from '../../packages/services/connect/src/connectors/http/endpoint.ts'
import { httpSink } from '../../packages/services/connect/src/connectors/http/sink.ts'
import { httpSource } from '../../packages/services/connect/src/connectors/http/source.ts'
import { Catalog } from '../../packages/services/connect/src/connectors/iceberg/catalog.ts'
import { icebergSink } from '../../packages/services/connect/src/connectors/iceberg/sink.ts'
import { planForIceberg } from '../../packages/services/connect/src/discover/iceberg-plan.ts'
import { planForWeb } from '../../packages/services/connect/src/discover/web-plan.ts'
import { AllBrokers } from '../../packages/services/console/src/brokers/all-brokers.ts'
import { ConnectWorker } from '../../packages/services/console/src/connect/worker.ts'
import { forwardToPrimary } from '../../packages/services/registry/src/http/forward.ts'
import { Peers } from '../../packages/services/sql-server/src/queries/peers.ts'

export const SECRET = 'hunter2'

export interface Caller {
  /** Rejects or resolves to false unless the component considers the call a success. */
  readonly call: (url: string, timeoutMs: number) => Promise<unknown>
  /** The JSON or text of a genuine response. Without it, the status is 204. */
  readonly body?: (url: string) => unknown
  /** The responses to requests that precede the one under test, by path. */
  readonly setup?: Readonly<Record<string, object>>
  readonly hasFailover?: boolean
  /** Talks to its own cluster, and therefore never to a proxy. */
  readonly isPeer?: boolean
  /** Why the caller cannot tell a login page from a success. */
  readonly acceptsAnyBody?: string
}

const clock = new NodeClock()
const { signal } = new AbortController()
const withLogin = (url: string): string => url.replaceAll('://', `://alice:${SECRET}@`)
const fail = (reason: string | null): void => {
  if (reason !== null) throw new Error(reason)
}
const record = { topic: 'orders', partition: 0, offset: 0, key: 'k', value: { a: 1 }, headers: [], timestamp: 0 }
const records = [{ ...record, keySchema: null, valueSchema: null }]
const planOptions = { topics: ['orders'], tables: [], formats: new Map() } as never
const searchInfo = { cluster_name: 'search', version: { number: '8.0.0' } }
const keys = generateKeyPairSync('ed25519')

function contextOf(connector: Connector, props: Record<string, string>): never {
  const config = readConfig(connector.config, props)
  return { config, props, signal, logger: silentLogger, reportRetry: fail, offsetOf: () => null } as never
}

export async function indexDocument(url: string, props: Record<string, string> = {}): Promise<void> {
  const context = contextOf(elasticsearchSink, { 'connection.url': withLogin(url), ...props })
  await (await (elasticsearchSink as SinkConnector).open(context)).write(records)
}

async function openBucket(endpoint: string, timeoutMs: number): ReturnType<typeof openObjectStore> {
  const store = await openObjectStore('s3://bucket', { endpoint, accessKeyId: SECRET, secretAccessKey: 's', timeoutMs })
  // This jitter cancels the backoff between attempts.
  const jitter = vi.spyOn(Math, 'random').mockReturnValue(-0.5)
  onTestFinished(() => {
    store.close()
    jitter.mockRestore()
  })
  return store
}

export const callers: Readonly<Record<string, Caller>> = {
  'registry write': {
    call: (url) => new RegistryClient(withLogin(url)).register('s', 'AVRO', '"int"', true),
    body: () => ({ id: 1 }),
    hasFailover: true,
  },
  'registry read': {
    call: (url) => new RegistryClient(registryConnection({ url, headers: { 'x-key': SECRET } }, false)).latestId('s'),
    body: () => ({ subject: 's', version: 1, id: 1, schema: '"int"' }),
    hasFailover: true,
  },
  'Connect from the command line': {
    call: (url) => callWorker({ url: withLogin(url) }, 'connector', 'PUT', '/connectors/c/config', {}),
    body: () => ({ name: 'c', config: {} }),
  },
  'Connect from the console': {
    call: (url) => new ConnectWorker(withLogin(url)).request('accepted', '/connectors/c', { method: 'DELETE', signal }),
  },
  'SQL statement': { call: (url) => new SqlClient({ url: withLogin(url) }).execute('drop stream s;'), body: () => [] },
  'SQL query': {
    call: (url, timeoutMs) =>
      new SqlClient({ url: withLogin(url) }).query('select 1;', { signal: AbortSignal.timeout(timeoutMs) }).next(),
    body: () => '{"type":"columns","queryId":"q","columns":[],"kind":"stream","ends":true}\n',
  },
  'Elasticsearch sink': {
    call: (url) => indexDocument(url),
    setup: { '/': searchInfo, '/orders': {} },
    body: () => ({ errors: false, items: [{ index: { _index: 'orders', status: 201 } }] }),
    hasFailover: true,
  },
  'HTTP sink': {
    call: (url) => {
      const config = readConfig(httpSink.config, { 'http.url': `${withLogin(url)}/${SECRET}` })
      return new Endpoint(config as never, { reportRetry: fail }).send(records, false, signal)
    },
    acceptsAnyBody: 'receivers confirm only with the status',
  },
  'HTTP source': {
    call: async (url) => {
      const context = contextOf(httpSource, { 'http.url': withLogin(url), topic: 't', 'items.field': 'items' })
      return await (httpSource as SourceConnector).read(context)[Symbol.asyncIterator]().next()
    },
    body: () => ({ items: [1] }),
  },
  'Iceberg commit': {
    call: (url) => {
      const props = { 'iceberg.catalog.uri': url, 'iceberg.catalog.token': SECRET, 'iceberg.tables': 'a.b' }
      const catalog = new Catalog(readConfig(icebergSink.config, props) as never, props, signal)
      return catalog.commit({ name: 'a.b', 'table-uuid': 'u' } as never, [], []).then(Boolean)
    },
    setup: { '/v1/config': { defaults: {}, overrides: {} } },
    body: () => ({ metadata: { 'table-uuid': 'u' } }),
  },
  'search engine discovery': {
    call: async (url) => 'connection.url' in (await planForWeb(withLogin(url), planOptions))[0]!.config,
    body: () => searchInfo,
  },
  'Iceberg discovery': {
    call: async (url) => !JSON.stringify(await planForIceberg(url, planOptions)).includes('warning'),
    acceptsAnyBody: 'it only probes whether the address is reachable',
  },
  'S3 put': { call: async (...target) => (await openBucket(...target)).put('k', Buffer.of(1)), body: () => '' },
  'S3 get': {
    call: async (...target) => (await openBucket(...target)).get('k', { position: 0, length: 2 }),
    body: () => 'ab',
  },
  'S3 delete': { call: async (...target) => (await openBucket(...target)).delete('k') },
  'AWS STS': {
    call: async (url) => {
      vi.stubEnv('AWS_ENDPOINT_URL_STS', url).stubEnv('AWS_ACCESS_KEY_ID', '').stubEnv('AWS_MAX_ATTEMPTS', '1')
      vi.stubEnv('AWS_CONFIG_FILE', devNull).stubEnv('AWS_SHARED_CREDENTIALS_FILE', devNull)
      vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::1:role/r').stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', import.meta.filename)
      const request = { method: 'GET', url, region: 'us-east-1', service: 's3', headers: {} }
      return (await awsSigner({})(request))['authorization']!.includes('Credential=temporary/')
    },
    body: () => `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>temporary</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
  },
  Vault: {
    call: (url) =>
      createKms('hcvault', `${url}/transit/keys/k`, { VAULT_ADDR: url, VAULT_TOKEN: SECRET }).wrap(Buffer.of(1)),
    body: () => ({ data: { ciphertext: 'c' } }),
  },
  'AWS KMS': {
    call: (url) => {
      const env = { AWS_ENDPOINT_URL: url, AWS_ACCESS_KEY_ID: SECRET, AWS_SECRET_ACCESS_KEY: 's' }
      return createKms('aws-kms', 'arn:aws:kms:eu-west-1:123456789012:key/k', env).wrap(Buffer.of(1))
    },
    body: () => ({ CiphertextBlob: 'AA==' }),
  },
  'OAuth token': {
    call: (url) => {
      const { token } = oauthClientCredentials({ tokenEndpointUrl: url, clientId: 'alice', clientSecret: SECRET })
      return (token as () => Promise<unknown>)()
    },
    body: () => ({ access_token: 't' }),
  },
  JWKS: {
    call: async (url) => {
      const parts = [{ alg: 'EdDSA' }, { sub: 'alice', iat: 1, exp: 2 ** 33 }]
      const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
      const token = `${text}.${sign(null, Buffer.from(text), keys.privateKey).toString('base64url')}`
      const rules = { keysUrl: new URL(url), keysRefreshMs: 60_000, issuer: null, audience: [], userClaim: 'sub' }
      return (await createSignedTokenCheck(rules as never, clock, silentLogger).check(token)) !== null
    },
    body: () => ({ keys: [keys.publicKey.export({ format: 'jwk' })] }),
  },
  'OpenID discovery': {
    call: async (issuer) => {
      const settings = { issuer, clientId: 'c', scope: 'openid', resource: null, audience: null }
      const provider = new IdentityProvider(settings as never, 'http://localhost/', clock, silentLogger)
      return (await provider.authorizationUrl({ state: 's', nonce: 'n', codeVerifier: 'v' } as never, false)) !== null
    },
    body: (issuer) => ({ issuer, authorization_endpoint: `${issuer}/authorize` }),
  },
  webhook: {
    call: async (url) => {
      using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
      await new Webhook(`${withLogin(url)}/${SECRET}`).send([{}])
      fail(write.mock.calls.join() || null)
    },
    acceptsAnyBody: 'receivers confirm only with the status',
  },
  'console peer': {
    call: async (url) => {
      const describe = async (): Promise<object> => [
        { entries: [{ value: new URL(url).host, source: 'static-broker' }] },
      ]
      const own = { id: 1, localState: () => ({}), authorization: () => SECRET, allowPlaintextPasswords: true }
      const brokers = new AllBrokers({ configs: { describe } } as never, clock, own as never)
      const cluster = { clusterId: 'c', brokers: [{ id: 1 }, { id: 2 }] }
      return (await brokers.gatherState(cluster as never, signal)).silent.length === 0
    },
    body: () => ({ broker: 2, clusterId: 'c' }),
    isPeer: true,
  },
  'registry peer': {
    call: async (url) => {
      const request = new Request('http://localhost/subjects/s/versions', { method: 'POST' })
      const [peers, user] = [{ tickets: { issueTicket: () => SECRET } }, { principal: 'alice' }]
      const response = await forwardToPrimary(peers as never, { url } as never, request, Buffer.of(1), user as never)
      return response.status < 300
    },
    isPeer: true,
    acceptsAnyBody: 'it relays the response to a client, which validates it',
  },
  'Streams peer': {
    call: async (url) => (await queryPeer(new URL(url).host, '/stores')) !== undefined,
    body: () => [],
    isPeer: true,
  },
  'SQL peer': {
    call: async (url) => {
      const log = { peers: new Map([['peer', { url }]]), authenticator: { createSigner: async () => () => SECRET } }
      return (await new Peers('http://localhost', log as never, clock).queryPeer('peer', 'q', '/'))?.status === 200
    },
    body: () => [],
    isPeer: true,
    acceptsAnyBody: 'it hands the response to Streams, which validates it',
  },
}
