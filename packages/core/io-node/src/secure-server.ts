import type { Server, Socket } from 'node:net'
import tls, { type SecureContextOptions } from 'node:tls'

export interface SecureListening {
  /** Returns the certificates. It is called for each new connection, and returns the same object until they change. */
  readonly context: () => SecureContextOptions
  /** `ssl.client.auth`. */
  readonly clientCertificate: 'none' | 'requested' | 'required'
  /** Called if a client could not make a secure connection. */
  readonly onRefused: (client: string, error: Error) => void
}

/** A client must finish the handshake in this time in ms. */
const HANDSHAKE_MS = 30_000

/** A server that accepts TLS connections. `accept` gets each connection when it is secure. */
export function secureServer(options: SecureListening, accept: (socket: Socket) => void): Server {
  const { clientCertificate, onRefused } = options
  let context = options.context()
  const server = tls.createServer({
    ...context,
    noDelay: true,
    keepAlive: true,
    handshakeTimeout: HANDSHAKE_MS,
    requestCert: clientCertificate !== 'none',
    rejectUnauthorized: clientCertificate === 'required',
  })
  // This runs before the handshake of the connection.
  server.prependListener('connection', () => {
    const current = options.context()
    if (current === context) return
    context = current
    server.setSecureContext(current)
  })
  server.on('secureConnection', (socket) => {
    // With `requested`, a client may send no certificate, but not a wrong one.
    if (clientCertificate === 'requested' && !socket.authorized && socket.getPeerX509Certificate() !== undefined) {
      onRefused(
        socket.remoteAddress ?? '',
        new Error(`its certificate is not trusted: ${String(socket.authorizationError)}`),
      )
      socket.destroy()
      return
    }
    accept(socket)
  })
  server.on('tlsClientError', (error, socket) => onRefused(socket.remoteAddress ?? '', error))
  return server
}
