// A small identity provider for OAUTHBEARER: it signs tokens for alice, and shows the key that verifies them.
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

const keys = generateKeyPairSync('rsa', { modulusLength: 2048 })
/** The servers do not know this key. */
export const strangerKey: KeyObject = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey

interface Made {
  readonly claims?: Readonly<Record<string, unknown>>
  readonly header?: Readonly<Record<string, unknown>>
  readonly key?: KeyObject
}

/** A valid token, except for the given parts. */
export function tokenOf({ claims = {}, header = {}, key = keys.privateKey }: Made = {}): string {
  const now = Math.floor(Date.now() / 1000)
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const content = [
    part({ alg: 'RS256', kid: 'first', ...header }),
    part({ iss: 'the issuer', aud: 'kafka', sub: 'alice', scope: 'x', iat: now, exp: now + 3600, ...claims }),
  ].join('.')
  return `${content}.${sign('sha256', Buffer.from(content), key).toString('base64url')}`
}

export interface Issuer {
  /** Clients get a valid token at `/token`, and one of a stranger at `/stranger`. */
  readonly url: string
  /** The settings for `securedKafka` and `securedOttla`. */
  readonly settings: Readonly<Record<string, string>>
  close(): void
}

/** Call it before you start a JVM. */
export async function startIssuer(): Promise<Issuer> {
  const server = createServer((request, response) => {
    const jwk = { ...keys.publicKey.export({ format: 'jwk' }), kid: 'first', alg: 'RS256', use: 'sig' }
    const token = tokenOf(request.url === '/stranger' ? { key: strangerKey } : {})
    const body =
      request.url === '/keys'
        ? { keys: [jwk] }
        : { access_token: token, token_type: 'Bearer', expires_in: 3600, scope: 'x' }
    request.resume()
    response.setHeader('content-type', 'application/json').end(JSON.stringify(body))
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  // Apache Kafka and its clients ask only the addresses that this property names.
  const allowed = ['keys', 'token', 'stranger'].map((path) => `${url}/${path}`).join(',')
  process.env['JAVA_TOOL_OPTIONS'] = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${allowed}`
  const prefix = 'listener.name.sasl.oauthbearer'
  const settings = {
    [`${prefix}.sasl.server.callback.handler.class`]:
      'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
    [`${prefix}.sasl.oauthbearer.jwks.endpoint.url`]: `${url}/keys`,
    'sasl.oauthbearer.expected.issuer': 'the issuer',
    'sasl.oauthbearer.expected.audience': 'kafka,others',
    'listener.name.sasl.connections.max.reauth.ms': '0',
    // Ottla answers each further failure later.
    'connection.failed.authentication.delay.ms': '1',
  }
  return { url, settings, close: () => server.close() }
}
