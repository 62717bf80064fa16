import type { Socket } from 'node:net'
import tls, { type SecureContextOptions } from 'node:tls'
import type { Transport } from '@ottla/base'
import { NodeTransport } from './transport.ts'

export interface SecureListening {
  /** Returns the certificates. It is called for each new connection, and returns the same object until they change. */
  readonly context: () => SecureContextOptions
  /** `ssl.client.auth`. */
  readonly clientCertificate: 'none' | 'requested' | 'required'
  /** Called when a TLS handshake fails. */
  readonly onRefused: (client: string, error: Error) => void
}

/** Returns the function that does the server's handshake on an accepted socket. See `Transport.handshake`. */
export function createTlsAcceptor(options: SecureListening): (socket: Socket) => Promise<Transport | null> {
  const pendingHandshakes = new Map<string, (secure: Transport) => void>()
  const { clientCertificate, onRefused } = options
  let context = options.context()
  const server = tls.createServer({
    ...context,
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
    const resolve = pendingHandshakes.get(connectionKey(socket))
    if (resolve === undefined) socket.destroy()
    else resolve(new NodeTransport(socket))
  })
  server.on('tlsClientError', (error, socket) => onRefused(socket.remoteAddress ?? '', error))
  return (socket) => {
    if (socket.destroyed) return Promise.resolve(null)
    const key = connectionKey(socket)
    return new Promise<Transport | null>((resolve) => {
      pendingHandshakes.set(key, resolve)
      socket.once('close', () => resolve(null))
      server.emit('connection', socket)
    }).finally(() => pendingHandshakes.delete(key))
  }
}

/** Links a TCP socket to its TLS socket, for which Node offers no API. */
export function connectionKey({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`
}
