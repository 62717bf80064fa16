import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { ByAddress } from '@ottla/base'
import { connectionKey } from '@ottla/io-node'

const MAX_CONNECTIONS = 200
/** This many of an address's newest connections are assumed to be still sending their first request. */
const GRACE_CONNECTIONS = 20
/** The maximum number of queued requests per connection. */
const MAX_PIPELINED = 256

interface Connection {
  readonly socket: Socket
  readonly forget: () => void
  /** The response to its latest request. */
  response: ServerResponse | null
}

/**
 * Limits a server's connections from the moment they are accepted, before TLS. New connections are never refused, so
 * health probes always succeed. Instead, the address with the most connections has its oldest idle connection evicted,
 * or its oldest if none is idle.
 */
export function limitConnections(server: Server, maxConnections: number = MAX_CONNECTIONS): void {
  const byAddress = new ByAddress<Connection>()
  const byKey = new Map<string, Connection>()
  server.prependListener('connection', (socket: Socket) => {
    if (byAddress.size >= maxConnections) {
      const busiest = [...byAddress.busiest()]
      const evicted =
        busiest.slice(0, -GRACE_CONNECTIONS).find((connection) => !isResponding(connection)) ?? busiest[0]!
      evicted.forget()
      evicted.socket.destroy()
    }
    const address = socket.remoteAddress ?? ''
    const key = connectionKey(socket)
    const forget = (): void => {
      byAddress.delete(address, connection)
      if (byKey.get(key) === connection) byKey.delete(key)
    }
    const connection: Connection = { socket, forget, response: null }
    byAddress.add(address, connection)
    byKey.set(key, connection)
    socket.once('close', forget)
  })
  server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
    const connection = byKey.get(connectionKey(request.socket))
    if (connection !== undefined) connection.response = response
  })
}

/**
 * Lets a pipelined request begin only when the response before it has ended. Otherwise one connection could have any
 * number of open requests. And Node never closes a response that still waits for its socket, so it would leak.
 */
export function serializePipelined(listener: RequestListener): RequestListener {
  const waiting = new WeakMap<Socket, number>()
  return (request, response) => {
    if (response.socket !== null) return listener(request, response)
    const { socket } = request
    const count = (waiting.get(socket) ?? 0) + 1
    if (count > MAX_PIPELINED) return void socket.destroy()
    waiting.set(socket, count)
    response.once('socket', () => {
      waiting.set(socket, waiting.get(socket)! - 1)
      listener(request, response)
    })
  }
}

/** True if a whole request has arrived, and its response is not complete yet. */
function isResponding({ response }: Connection): boolean {
  return response !== null && response.req.complete && !response.writableFinished
}
