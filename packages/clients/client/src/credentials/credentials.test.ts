import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { inspect } from 'node:util'
import type { Clock } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { AuthenticationError, saslExchange } from '@ottla/net'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { nodeWorld } from '../node-world.ts'
import { type ClientCredentialsOptions, oauthClientCredentials } from './client-credentials.ts'
import { type MskSigner, mskIam } from './msk-iam.ts'
import { type IssuedToken, TokenCache } from './token-cache.ts'

const SECRET = 'hunter+2'

describe('the token cache', () => {
  function setUp() {
    const time = { ms: 0 }
    const timers = new SimClock()
    const clock: Clock = {
      now: () => time.ms,
      monotonic: () => time.ms,
      schedule: (delayMs, fire) => timers.schedule(delayMs, fire),
      defer: (run) => timers.defer(run),
    }
    const issue = vi.fn(async (): Promise<IssuedToken> => ({ value: `at ${time.ms}`, lifetimeMs: 100_000 }))
    const cache = new TokenCache(clock, issue)
    const tokenAt = async (ms: number): Promise<string> => {
      time.ms = ms
      return (await timers.drive(cache.get())).value
    }
    return { cache, issue, tokenAt }
  }

  it('shares one request, and refreshes before connections re-authenticate', async () => {
    const { cache, issue, tokenAt } = setUp()
    await Promise.all([cache.get(), cache.get(), cache.get()])
    expect(await tokenAt(79_000)).toBe('at 0')
    expect(issue).toHaveBeenCalledOnce()
    expect(await tokenAt(84_000)).toBe('at 84000')
  })

  it('bridges an outage until the token expires, and backs off', async () => {
    const { issue, tokenAt } = setUp()
    await tokenAt(0)
    issue.mockRejectedValueOnce(new Error('down')).mockRejectedValueOnce(new Error('still down'))
    expect([await tokenAt(90_000), await tokenAt(90_001)]).toEqual(['at 0', 'at 0'])
    expect(issue).toHaveBeenCalledTimes(2)
    await expect(tokenAt(100_000)).rejects.toThrow('still down')
    expect(await tokenAt(101_000)).toBe('at 101000')
  })

  it('recovers from a request that never settles', async () => {
    const { issue, tokenAt } = setUp()
    await tokenAt(0)
    issue.mockReturnValueOnce(new Promise(() => {}))
    expect(await tokenAt(90_000)).toBe('at 0')
    await expect(tokenAt(100_000)).rejects.toMatchObject({ retriable: true })
    expect(await tokenAt(101_000)).toBe('at 101000')
  })

  it('discards a rejected token, unless it has just been issued', async () => {
    const { cache, tokenAt } = setUp()
    const sasl = { mechanism: 'oauthbearer', token: () => cache.get() } as const
    const reject = () => Promise.reject(new AuthenticationError(ErrorCode.SASL_AUTHENTICATION_FAILED, 'revoked'))
    const logIn = () => saslExchange(sasl, nodeWorld(), reject, { host: 'broker', port: 9092 })
    await expect(logIn()).rejects.toThrow('revoked')
    expect(await tokenAt(20_000)).toBe('at 0')
    await expect(logIn()).rejects.toThrow('revoked')
    expect(await tokenAt(20_000)).toBe('at 20000')
  })
})

it.each([
  ['internal_error', 80, true],
  ['handshake_failure', 40, false],
])('classifies the TLS alert %s from a token endpoint', async (_, alert, retriable) => {
  const record = Buffer.of(0x15, 3, 3, 0, 2, 2, alert)
  const server = createTcpServer((socket) => socket.on('error', () => {}).once('data', () => socket.end(record)))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const tokenEndpointUrl = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  const sasl = oauthClientCredentials({ tokenEndpointUrl, clientId: 'billing', clientSecret: SECRET })
  await expect(sasl.token()).rejects.toMatchObject({ retriable })
})

describe('client credentials', () => {
  async function tokenFrom(
    handle: (response: ServerResponse, request: IncomingMessage) => unknown,
    options: Partial<ClientCredentialsOptions> = {},
  ) {
    const server = createServer((request, response) => void handle(response, request))
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => server.close().closeAllConnections())
    const tokenEndpointUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/token?key=${SECRET}`
    return await oauthClientCredentials({ tokenEndpointUrl, clientId: 'app', clientSecret: SECRET, ...options }).token()
  }

  it.each([
    [false, 'app:hunter+2'],
    [true, 'app:hunter%2B2'],
  ])('sends the grant with urlEncodeCredentials=%s', async (urlEncodeCredentials, credentials) => {
    let seen: unknown
    const respond = async (response: ServerResponse, request: IncomingMessage): Promise<void> => {
      seen = [request.headers.authorization, await text(request)]
      response.end('{"access_token":"opaque","expires_in":"3599"}')
    }
    expect(await tokenFrom(respond, { urlEncodeCredentials, scope: 'a b' })).toMatchObject({ value: 'opaque' })
    expect(seen).toEqual([`Basic ${btoa(credentials)}`, 'grant_type=client_credentials&scope=a+b'])
  })

  const echo = JSON.stringify({ error: SECRET, error_description: SECRET })
  it.each<[string, boolean, (response: ServerResponse) => unknown]>([
    ['503', true, (response) => response.writeHead(503).end(echo)],
    ['429', true, (response) => response.writeHead(429).end()],
    ['a reset', true, (response) => response.destroy()],
    ['a truncated body', true, (response) => response.write('{', () => response.destroy())],
    ['401', false, (response) => response.writeHead(401).end(echo)],
    ['a redirect', false, (response) => response.writeHead(307, { location: 'http://127.0.0.1:1' }).end()],
    ['a page that is not JSON', false, (response) => response.end(SECRET)],
    ['an oversized token', false, (response) => response.end(`{"access_token":"${'a'.repeat(1e6)}"}`)],
    ['an injected extension', false, (response) => response.end(JSON.stringify({ access_token: 'a\x01b=c' }))],
  ])('reports %s with retriable=%s, and without secrets', async (_, retriable, respond) => {
    const error: unknown = await tokenFrom(respond).catch((caught: unknown) => caught)
    expect(error).toMatchObject({ name: 'KafkaError', retriable })
    expect(inspect(error)).not.toContain('hunter')
  })

  it('times out on a stalled body', async () => {
    const stalled = tokenFrom((response) => response.write('{'), { requestTimeoutMs: 100 })
    await expect(stalled).rejects.toMatchObject({ retriable: true })
  })
})

it.each([
  [{ name: 'CredentialsProviderError' }, false],
  [{ name: 'AccessDenied', $metadata: { httpStatusCode: 403 } }, false],
  [{ name: 'Throttling', $metadata: { httpStatusCode: 400 } }, true],
  [{ code: 'ECONNRESET' }, true],
])('MSK IAM reports %j with retriable=%s, and without secrets', async (details, retriable) => {
  const fail = () => Promise.reject(Object.assign(new Error(SECRET), details))
  const signer: MskSigner = {
    generateAuthToken: fail,
    generateAuthTokenFromProfile: fail,
    generateAuthTokenFromRole: fail,
  }
  const token = mskIam({ region: 'eu-west-1', signer: async () => signer }).token()
  await expect(token).rejects.toMatchObject({ retriable })
  await expect(token).rejects.not.toThrow(SECRET)
})
