/**
 * HTTP/2 beside HTTP/1.1 on one port. Clients of ksqlDB use it, also without TLS. Each stream becomes an HTTP/1.1
 * request over a connection in memory, so the guard, the apps and the proxy to a child know only one protocol.
 */
import { createServer, type IncomingMessage, type RequestListener, request, type Server } from 'node:http'
import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import { duplexPair } from 'node:stream'

/** No method of HTTP/1.1 begins like the preface of HTTP/2. */
const PREFACE = 'PRI'
const SETTINGS = { maxConcurrentStreams: 100, maxHeaderListSize: 16 * 1024 }
/** Error codes of RFC 9113. */
const [PROTOCOL_ERROR, INTERNAL_ERROR, REFUSED_STREAM] = [1, 2, 7]
const MAX_STREAMS = 1000
/** An idle connection is probed after this time in ms, so the streams of a vanished client end. */
const PROBE_MS = 30_000

/** `event` is the one that gives the server a connection. Returns a function that closes all connections. */
export function addHttp2(
  server: Server,
  event: 'connection' | 'secureConnection',
  onRequest: RequestListener,
  firstBytesMs: number,
): () => void {
  const sockets = new Set<Socket>()
  let second: Http2Server | undefined
  const [first] = server.listeners(event) as [(socket: Socket) => void]
  server.off(event, first).on(event, (socket: Socket) => {
    sockets.add(socket.once('close', () => sockets.delete(socket)).on('error', () => {}))
    const timer = setTimeout(() => socket.destroy(), firstBytesMs).unref()
    socket.on('readable', function choose() {
      const bytes = socket.read(PREFACE.length) as Buffer | null
      if (bytes === null) return
      clearTimeout(timer)
      socket.off('readable', choose)
      if (bytes.length < PREFACE.length) return void socket.destroy()
      socket.unshift(bytes)
      if (bytes.toString() === PREFACE) {
        second ??= bridge(onRequest)
        second.emit('connection', socket.setKeepAlive(true, PROBE_MS))
      } else first.call(server, socket)
    })
  })
  return () => {
    for (const socket of sockets) socket.destroy()
  }
}

/** Node's HTTP/2 is loaded with the first such connection, so it does not delay the start of a broker. */
function bridge(onRequest: RequestListener): Http2Server {
  const { createServer: createServer2 } = process.getBuiltinModule('node:http2')
  const inner = createServer(onRequest)
  let streams = 0
  return createServer2({ settings: SETTINGS }).on(
    'stream',
    (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      stream.on('error', () => {}).once('close', () => streams--)
      try {
        if (++streams > MAX_STREAMS) stream.close(REFUSED_STREAM)
        else pass(stream, headers, inner)
      } catch {
        // HTTP/1.1 cannot have this path or these headers.
        stream.close(PROTOCOL_ERROR)
      }
    },
  )
}

function pass(stream: ServerHttp2Stream, given: IncomingHttpHeaders, inner: Server): void {
  const [near, far] = duplexPair()
  const headers = Object.fromEntries(Object.entries(given).filter(([name]) => !/^(?::|expect$|te$)/.test(name)))
  const sent = request({
    createConnection: () => near,
    method: given[':method'],
    path: given[':path'],
    headers: {
      ...headers,
      host: given[':authority'] ?? given.host ?? '',
      ...(!stream.endAfterHeaders && given['content-length'] === undefined && { 'transfer-encoding': 'chunked' }),
    },
  })
  const fail = (): void => stream.close(INTERNAL_ERROR)
  sent.on('error', fail).on('response', (response) => void respond(response, stream).catch(fail))
  far.once('close', () => far.writableFinished || near.destroy())
  stream.once('close', () => [near, far].map((side) => side.destroy()))
  inner.emit('connection', Object.assign(far, { remoteAddress: stream.session?.socket.remoteAddress }))
  stream.pipe(sent)
}

async function respond(response: IncomingMessage, stream: ServerHttp2Stream): Promise<void> {
  const { connection: _, 'keep-alive': __, 'transfer-encoding': ___, ...headers } = response.headers
  stream.respond({ ...headers, ':status': response.statusCode })
  // Some clients take each frame of this format as one row.
  const isInLines = headers['content-type']?.includes('delimited') === true
  for await (const chunk of response as AsyncIterable<Buffer>) {
    for (let at = 0; at < chunk.length; ) {
      const end = (isInLines && chunk.indexOf('\n', at) + 1) || chunk.length
      await new Promise((resolve) => stream.write(chunk.subarray(at, end), resolve))
      at = end
    }
  }
  stream.end()
}
