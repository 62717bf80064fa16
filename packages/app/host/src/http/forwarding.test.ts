/** An exception that escapes the forwarder is uncaught, which fails the test run as it would end a broker. */
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, METHODS } from 'node:http'
import { connect as connectHttp2, constants } from 'node:http2'
import { type AddressInfo, connect, createServer as createTcpServer, type Server, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { alreadySent, type Exchange, proxy } from '@ottla/http/light'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LazyService } from '../services/lazy-service.ts'

type Header = readonly [name: string, value: string]
type Version = '1.0' | '1.1' | '2'

interface RawRequest {
  readonly version: Version
  readonly method?: string
  readonly path?: string
  readonly headers?: readonly Header[]
  readonly body?: string
}

const VERSIONS: readonly Version[] = ['1.0', '1.1', '2']
const FUZZ = { numRuns: 200 }
const CHUNKS = '2\r\nab\r\n0\r\nx: trailer\r\n\r\n'
const STANDARD_NAMES = Object.entries(constants)
  .filter(([key, name]) => key.startsWith('HTTP2_HEADER_') && !String(name).startsWith(':'))
  .map(([, name]) => String(name))

const anyHeaders = fc.array(
  fc.tuple(
    fc.oneof(
      fc.constantFrom(...STANDARD_NAMES, '__proto__', 'constructor', ':protocol', 'a b', 'x-hono-already-sent'),
      fc.constantFrom('connection', 'content-length', 'expect', 'trailer', 'transfer-encoding', 'upgrade'),
    ),
    fc.oneof(
      fc.constantFrom('', '0', '2', '99', '-1', 'chunked', 'gzip, chunked', 'close', 'upgrade', 'h2c', '100-continue'),
      fc.uint8Array({ maxLength: 4 }).map((bytes) => Buffer.from(bytes).toString('latin1')),
    ),
  ),
  { maxLength: 3 },
)
const anyBody = fc.constantFrom('', 'ab', CHUNKS, '5\r\nab')

/** Starts `upstream` behind a port that is set up like that of a child service. */
async function proxyTo(upstream: Server): Promise<number> {
  const sockets: Socket[] = []
  upstream.on('connection', (socket) => sockets.push(socket.on('error', () => {})))
  await once(upstream.listen(0, '127.0.0.1'), 'listening')
  const target = { url: `http://127.0.0.1:${(upstream.address() as AddressInfo).port}`, headers: { token: 'own' } }
  const fetch = (_: Request, env: unknown) => proxy(target, env as Exchange, ['cookie']).then(alreadySent)
  const options = { host: '127.0.0.1', port: 0, errorCode: 500, hasHttp2: true }
  const front = await LazyService.start(options, async () => ({ app: { fetch }, close: async () => {} }))
  onTestFinished(async () => {
    await front.close()
    upstream.close()
    for (const socket of sockets) socket.destroy()
  })
  return front.address.port
}

/** The upstream records each request. `body` becomes null if the request is aborted. */
async function recordingProxy() {
  const seen: { headers: IncomingHttpHeaders; body?: string | null }[] = []
  const upstream = createServer((request, response) => {
    const entry: (typeof seen)[number] = { headers: request.headers }
    seen.push(entry)
    text(request).then(
      (body) => {
        entry.body = body
        response.end('served')
      },
      () => (entry.body = null),
    )
  })
  return { port: await proxyTo(upstream), seen }
}

function rawUpstream(response: () => string): Server {
  return createTcpServer((socket) => socket.once('data', () => socket.end(response(), 'latin1')))
}

function http1(startLine: string, headers: readonly Header[], body: string): string {
  return [startLine, ...headers.map((header) => header.join(': ')), '', body].join('\r\n')
}

const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, goAway: 7 }
const [END_STREAM, END_HEADERS] = [1, 4]

function frame(type: number, flags: number, streamId: number, payload: string): string {
  return String.fromCharCode(0, payload.length >> 8, payload.length & 255, type, flags, 0, 0, 0, streamId) + payload
}

/** Written by hand, because Node's clients refuse to send most of these requests. */
function encode({ version, method = 'GET', path = '/', headers = [], body = '' }: RawRequest, ends = true): string {
  if (version !== '2') {
    return http1(
      `${method} ${path} HTTP/${version}`,
      [['host', 'localhost'], ['connection', 'close'], ...headers],
      body,
    )
  }
  const pseudo = Object.entries({ ':method': method, ':scheme': 'http', ':authority': 'localhost', ':path': path })
  const literal = (value: string): string => String.fromCharCode(value.length) + value
  const block = [...pseudo, ...headers].map(([name, value]) => `\0${literal(name)}${literal(value)}`).join('')
  return [
    'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n',
    frame(FRAME.settings, 0, 0, ''),
    frame(FRAME.headers, END_HEADERS | (body === '' ? END_STREAM : 0), 1, block),
    body === '' ? '' : frame(FRAME.data, ends ? END_STREAM : 0, 1, body),
  ].join('')
}

function hasFinalFrame(bytes: Buffer): boolean {
  for (let at = 0; at + 9 <= bytes.length; at += 9 + bytes.readUIntBE(at, 3)) {
    const [type, flags] = [bytes[at + 3]!, bytes[at + 4]!]
    if (type === FRAME.reset || type === FRAME.goAway || (type <= FRAME.headers && flags & END_STREAM)) return true
  }
  return false
}

function write(port: number, bytes: string): Socket {
  const socket = connect(port, '127.0.0.1').on('error', () => {})
  socket.write(bytes, 'latin1')
  return socket
}

/** Resolves to the bytes of the response, when the server has ended or reset it. */
function send(port: number, request: RawRequest): Promise<string> {
  const socket = write(port, encode(request))
  let received = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
    if (request.version === '2' && hasFinalFrame(received)) socket.destroy()
  })
  return new Promise((resolve) => socket.on('close', () => resolve(received.toString('latin1'))))
}

it.each(VERSIONS)('serves HTTP/%s with each standard header in the request and the response', async (version) => {
  let headers: Header[] = []
  const port = await proxyTo(
    rawUpstream(() => http1('HTTP/1.0 200 OK', [['content-length', '6'], ...headers], 'served')),
  )
  const refused: string[] = []
  for (const name of STANDARD_NAMES) {
    headers = [[name, 'x']]
    if (!(await send(port, { version, headers })).includes('served')) refused.push(name)
  }
  const invalid = {
    '1.0': [],
    '1.1': ['expect'],
    '2': ['connection', 'keep-alive', 'proxy-connection', 'te', 'upgrade'],
  }
  // The guard refuses a foreign origin.
  expect(refused.sort()).toEqual(['origin', 'content-length', 'transfer-encoding', ...invalid[version]].sort())
})

it('survives random requests that are aborted at a random point', async () => {
  const { port, seen } = await recordingProxy()
  const anyRequest = fc.record({
    version: fc.constantFrom(...VERSIONS),
    method: fc.oneof(fc.constantFrom('GET', 'HEAD', 'POST'), fc.constantFrom(...METHODS, 'connect', 'X', 'a b')),
    path: fc.oneof(
      fc.constant('/'),
      fc.constantFrom('*', '', '//', '//[', '/%', '/\xff', '/a b', 'http://[', 'http://a/'),
    ),
    headers: anyHeaders,
    body: anyBody,
  })
  const survives = fc.property(anyRequest, fc.boolean(), fc.boolean(), async (request, ends, abortsEarly) => {
    const socket = write(port, encode(request, ends))
    await once(socket, 'connect')
    if (abortsEarly) socket.end()
    expect(await send(port, { version: request.version })).toContain('served')
    socket.resetAndDestroy()
  })
  await fc.assert(survives, FUZZ)
  expect(seen.length).toBeGreaterThan(FUZZ.numRuns)
  await vi.waitFor(() => expect(seen.filter(({ body }) => body === undefined)).toEqual([]), { timeout: 10_000 })
})

it('ends each exchange, whatever the upstream responds', async () => {
  let response = ''
  const port = await proxyTo(rawUpstream(() => response))
  const anyRequest = fc.record({
    version: fc.constantFrom(...VERSIONS),
    method: fc.constantFrom('GET', 'HEAD', 'POST'),
  })
  const anyStatus = fc.oneof(fc.constant('200'), fc.constantFrom('000', '100', '101', '204', '205', '304', '999', 'x'))
  const ends = fc.property(anyRequest, anyStatus, anyHeaders, anyBody, async (request, status, headers, body) => {
    response = http1(`HTTP/1.1 ${status} \xff`, headers, body)
    const received = await send(port, request)
    if (request.version !== '2') expect(received).toMatch(/^$|^HTTP\/1.1 (200|204|205|304|502) /)
  })
  await fc.assert(ends, FUZZ)
})

it.each([
  '',
  'HTTP/1.1 099 Low\r\n\r\n',
  'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: h2c\r\n\r\n',
  `HTTP/1.1 200 OK\r\ntransfer-encoding: gzip, chunked\r\n\r\n${CHUNKS}`,
])('responds with 502 to the upstream response %j', async (response) => {
  expect(await send(await proxyTo(rawUpstream(() => response)), { version: '1.1' })).toContain('HTTP/1.1 502')
})

it('drops hop-by-hop headers, but not its own headers or the framing', async () => {
  const { port, seen } = await recordingProxy()
  const body = 'GET /smuggled HTTP/1.1\r\nhost: localhost\r\n\r\n'
  const kept = { accept: '\xe4', 'content-length': String(body.length) }
  const dropped = { connection: 'Hop, token, host, content-length', hop: 'a', te: 'a', cookie: 'a', token: 'forged' }
  await send(port, { version: '1.1', headers: Object.entries({ ...kept, ...dropped }), body })
  await send(port, { version: '1.1', headers: [['transfer-encoding', 'chunked']], body: CHUNKS })
  const own = { token: 'own', host: 'localhost', connection: 'keep-alive' }
  expect(seen).toEqual([
    { headers: { ...own, ...kept }, body },
    { headers: { ...own, 'transfer-encoding': 'chunked' }, body: 'ab' },
  ])
  const encoded = await send(port, { version: '1.1', headers: [['transfer-encoding', 'gzip, chunked']], body: CHUNKS })
  expect(encoded).toContain('HTTP/1.1 400')
})

it('does not complete the body of a request whose HTTP/2 stream is reset', async () => {
  const { port, seen } = await recordingProxy()
  const socket = write(port, encode({ version: '2', method: 'POST', body: 'half' }, false)).resume()
  await vi.waitFor(() => expect(seen).toHaveLength(1), { timeout: 10_000 })
  socket.write(frame(FRAME.reset, 0, 1, '\0\0\0\0'), 'latin1')
  await vi.waitFor(() => expect(seen[0]!.body).toBeNull(), { timeout: 10_000 })
})

it('does not let a truncated response look complete', async () => {
  const port = await proxyTo(rawUpstream(() => 'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\nab\r\n'))
  await expect(fetch(`http://127.0.0.1:${port}`).then((response) => response.text())).rejects.toThrow()
  const session = connectHttp2(`http://127.0.0.1:${port}`)
  onTestFinished(() => session.destroy())
  await expect(text(session.request())).rejects.toThrow('NGHTTP2_INTERNAL_ERROR')
})

it('does not let Connection remove a header that security checks read', async () => {
  const { port, seen } = await recordingProxy()
  const kept = { origin: 'http://localhost', 'sec-fetch-site': 'same-site', 'x-forwarded-for': '10.0.0.1' }
  await send(port, { version: '1.1', headers: Object.entries({ ...kept, connection: Object.keys(kept).join() }) })
  expect(seen).toMatchObject([{ headers: kept }])
})

it('relays the headers of a stream before its first byte, and then the failure of the upstream', async () => {
  const upstream = createServer((_, response) => response.flushHeaders())
  const response = await fetch(`http://127.0.0.1:${await proxyTo(upstream)}`)
  upstream.closeAllConnections()
  await expect(response.text()).rejects.toThrow()
})
