import { generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { OidcSettings } from '@ottla/server'
import { onTestFinished } from 'vitest'

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })

export interface TestProvider {
  settings: OidcSettings
  /** These override the discovery document, the claims of both tokens, and the token response. */
  metadata: object
  claims: object
  response: object
  readonly revoked: (string | null)[]
}

function signedToken(claims: object): string {
  const parts = [{ alg: 'RS256', kid: 'key' }, claims]
  const content = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${content}.${sign('sha256', Buffer.from(content), privateKey).toString('base64url')}`
}

/** An OpenID provider that accepts every code, and returns it as the nonce. It stops with the test. */
export async function startProvider(): Promise<TestProvider> {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const client = { clientId: 'console', clientSecretFile: null, publicUrl: 'https://console.example' }
  const request = { scope: 'openid', requestsOfflineAccess: true, audience: null, resource: null }
  const settings = { ...client, ...request, issuer, basePath: '', roles: null }
  const provider: TestProvider = { settings, metadata: {}, claims: {}, response: {}, revoked: [] }
  const respond = (path: string | undefined, form: URLSearchParams): object => {
    if (path === '/keys') return { keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'key', alg: 'RS256' }] }
    if (path === '/revocation') provider.revoked.push(form.get('token'))
    if (path !== '/token') {
      const endpoints = ['authorization', 'token', 'revocation'].map((name): [string, string] => [
        `${name}_endpoint`,
        `${issuer}/${name}`,
      ])
      return { issuer, ...Object.fromEntries(endpoints), ...provider.metadata }
    }
    const iat = Math.floor(Date.now() / 1000)
    const claims = { iss: issuer, aud: 'console', sub: 'alice', iat, exp: iat + 3600, nonce: form.get('code') ?? '' }
    const token = signedToken({ ...claims, ...provider.claims })
    return {
      token_type: 'Bearer',
      access_token: token,
      id_token: token,
      refresh_token: 'refresh',
      ...provider.response,
    }
  }
  server.on('request', (request, response) => {
    void text(request).then((form) => {
      const body = respond(request.url, new URLSearchParams(form))
      response.writeHead('error' in body ? 400 : 200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    })
  })
  return provider
}
