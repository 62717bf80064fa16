/**
 * HTTP/2 beside HTTP/1.1 on one port. Clients of ksqlDB use it, also without TLS. Each stream becomes an HTTP/1.1
 * request over a connection in memory, so the guard, the apps and the proxy to a child know only one protocol.
 */

import { createServer, type RequestListener, type Server } from 'node:http'
import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import { duplexPair } from 'node:stream'
import { ByAddress } from '@ottla/base'
import { forward, HttpError, type UpstreamResponse } from '@ottla/http/light'

/** No HTTP/1.1 method begins like the HTTP/2 preface. */
const PREFACE = 'PRI'
const SETTINGS = { maxConcurrentStreams: 100, maxHeaderListSize: 16 * 1024 }
/** An error code of RFC 9113. */
const REFUSED_STREAM = 7
const MAX_STREAMS = 1000
/** The keep-alive delay, which ends the streams of a client that has vanished. */
const KEEP_ALIVE_DELAY_MS = 30_000

/** `event` is the server's connection event. Returns a function that closes all connections. */
export function addHttp2(
  server: Server,
  event: 'connection' | 'secureConnection',
  onRequest: RequestListener,
  prefaceTimeoutMs: number,
): () => void {
  const sockets = new Set<Socket>()
  let http2Server: Http2Server | undefined
  const [serveHttp1] = server.listeners(event) as [(socket: Socket) => void]
  server.off(event, serveHttp1).on(event, (socket: Socket) => {
    sockets.add(socket.once('close', () => sockets.delete(socket)).on('error', () => {}))
    const timer = setTimeout(() => socket.destroy(), prefaceTimeoutMs).unref()
    socket.on('readable', function detectProtocol() {
      const bytes = socket.read(PREFACE.length) as Buffer | null
      if (bytes === null) return
      clearTimeout(timer)
      socket.off('readable', detectProtocol)
      if (bytes.length < PREFACE.length) return void socket.destroy()
      socket.unshift(bytes)
      if (bytes.toString() === PREFACE) {
        http2Server ??= createHttp2Bridge(onRequest)
        // An HTTP/1 server accepts half-open sockets, on which a session would never notice that its client has left.
        socket.allowHalfOpen = false
        http2Server.emit('connection', socket.setKeepAlive(true, KEEP_ALIVE_DELAY_MS))
      } else {
        serveHttp1.call(server, socket)
      }
    })
  })
  return () => {
    for (const socket of sockets) socket.destroy()
  }
}

/** Node's HTTP/2 is loaded with the first such connection, so it does not delay the start of a broker. */
function createHttp2Bridge(onRequest: RequestListener): Http2Server {
  const { createServer: createServer2 } = process.getBuiltinModule('node:http2')
  const http1Server = createServer(onRequest)
  const streams = new ByAddress<OpenStream>()
  return createServer2({ settings: SETTINGS }).on(
    'stream',
    (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      stream.on('error', () => {})
      if (!admit(streams, stream)) stream.close(REFUSED_STREAM)
      // Unlike `close`, `destroy` resets the stream without first ending its body as if it were complete.
      else serve(stream, headers, http1Server).catch((error: Error) => stream.destroy(error))
    },
  )
}

interface OpenStream {
  readonly stream: ServerHttp2Stream
  readonly address: string
}

/**
 * Streams exist before any login, so they are charged to their address. On a full server, the busiest address loses a
 * stream, preferably one that waits for its client. That address cannot displace its own working streams.
 */
function admit(streams: ByAddress<OpenStream>, stream: ServerHttp2Stream): boolean {
  const address = stream.session?.socket.remoteAddress ?? ''
  if (streams.size >= MAX_STREAMS) {
    const busiest = [...streams.busiest()]
    const stalled = busiest.find((open) => open.stream.writableLength > 0 || open.stream.writableEnded)
    if (stalled === undefined && streams.countOf(address) === busiest.length) return false
    const evicted = stalled ?? busiest.at(-1)!
    streams.delete(evicted.address, evicted)
    evicted.stream.destroy(new Error('too many concurrent HTTP/2 streams from this address'))
  }
  const admitted = { stream, address }
  streams.add(address, admitted)
  stream.once('close', () => streams.delete(address, admitted))
  return true
}

async function serve(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, http1Server: Server): Promise<void> {
  const [clientSide, serverSide] = duplexPair()
  const disconnect = (): void => {
    clientSide.destroy()
    serverSide.destroy()
  }
  // Node ends the body of a reset stream normally. `aborted` comes first, so the app never sees that end.
  stream.once('aborted', disconnect).once('close', disconnect)
  serverSide.once('close', () => serverSide.writableFinished || clientSide.destroy())
  http1Server.emit('connection', Object.assign(serverSide, { remoteAddress: stream.session?.socket.remoteAddress }))
  const request = {
    method: headers[':method'],
    path: headers[':path'],
    headers: { ...headers, host: headers[':authority'] ?? headers.host },
    body: stream.endAfterHeaders ? null : stream,
  }
  try {
    await respond(await forward({ url: 'http://localhost', createConnection: () => clientSide }, request), stream)
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
    stream.respond({ ':status': error.status }, { endStream: true })
  }
  // A stream with unread data never closes, and would count against the limit for as long as its connection lasts.
  stream.unpipe().resume()
}

async function respond({ status, headers, body }: UpstreamResponse, stream: ServerHttp2Stream): Promise<void> {
  stream.respond({ ...headers, ':status': status })
  // Some clients take each frame of this format as one row.
  const isLineDelimited = headers['content-type']?.includes('delimited') === true
  for await (const chunk of body as AsyncIterable<Buffer>) {
    for (let at = 0; at < chunk.length;) {
      const end = (isLineDelimited && chunk.indexOf('\n', at) + 1) || chunk.length
      await new Promise((resolve) => stream.write(chunk.subarray(at, end), resolve))
      at = end
    }
  }
  stream.end()
}
