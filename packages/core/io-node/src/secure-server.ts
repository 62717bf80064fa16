import { constants } from 'node:crypto'
import type { Socket } from 'node:net'
import tls, { type SecureContextOptions } from 'node:tls'
import type { Transport } from '@ottla/base'
import { AlertEncoder, TlsAlert } from './tls-alert.ts'
import { NodeTransport } from './transport.ts'

export interface SecureListening {
  /** Returns the certificates. It is called for each new connection, and returns the same object until they change. */
  readonly context: () => SecureContextOptions
  /** `ssl.client.auth`. */
  readonly clientCertificate: 'none' | 'requested' | 'required'
  /** Called when a TLS handshake fails. */
  readonly onRefused: (client: string, error: Error) => void
}

/** A client's certificate is checked once, so it must not change. Kafka refuses renegotiation too. */
const NO_RENEGOTIATION = { secureOptions: constants.SSL_OP_NO_RENEGOTIATION }

/** Returns the function that does the server's handshake on an accepted socket. See `Transport.handshake`. */
export function createTlsAcceptor(options: SecureListening): (socket: Socket) => Promise<Transport | null> {
  const pendingHandshakes = new Map<string, { plain: Socket; resolve: (secure: Transport) => void }>()
  const { clientCertificate, onRefused } = options
  let context = options.context()
  const server = tls.createServer({
    ...context,
    ...NO_RENEGOTIATION,
    requestCert: clientCertificate !== 'none',
    // `refusalOf` enforces OpenSSL's verdict, because Node would close the connection without an alert.
    rejectUnauthorized: false,
  })
  applyPartialTrustChain(server, context)
  const alerts = clientCertificate === 'none' ? null : new AlertEncoder(server)
  // This runs before the handshake of the connection.
  server.prependListener('connection', () => {
    const current = options.context()
    if (current === context) return
    context = current
    server.setSecureContext({ ...current, ...NO_RENEGOTIATION })
    applyPartialTrustChain(server, current)
  })
  server.on('secureConnection', (socket) => {
    const pending = pendingHandshakes.get(connectionKey(socket))
    if (pending === undefined) return void socket.destroy()
    const refusal = refusalOf(socket, clientCertificate)
    if (refusal === null) {
      alerts?.forget(socket)
      pending.resolve(new NodeTransport(socket))
      return
    }
    onRefused(socket.remoteAddress ?? '', new Error(refusal.reason))
    // The client may already be gone, which fails the write.
    socket.on('error', () => {})
    const record = alerts?.encode(socket, refusal.alert)
    if (record) pending.plain.write(record)
    socket.destroy()
  })
  server.on('tlsClientError', (error, socket) => onRefused(socket.remoteAddress ?? '', error))
  return (socket) => {
    if (socket.destroyed) return Promise.resolve(null)
    const key = connectionKey(socket)
    return new Promise<Transport | null>((resolve) => {
      pendingHandshakes.set(key, { plain: socket, resolve })
      socket.once('close', () => resolve(null))
      server.emit('connection', socket)
    }).finally(() => pendingHandshakes.delete(key))
  }
}

function refusalOf(
  socket: tls.TLSSocket,
  policy: SecureListening['clientCertificate'],
): { reason: string; alert: number } | null {
  if (policy === 'none') return null
  // This comes first, because some versions of Node call a resumed session authorized even without a certificate.
  if (socket.getPeerX509Certificate() === undefined) {
    if (policy === 'requested') return null
    const alert = socket.getProtocol() === 'TLSv1.3' ? TlsAlert.CERTIFICATE_REQUIRED : TlsAlert.HANDSHAKE_FAILURE
    return { reason: 'it sent no certificate', alert }
  }
  if (socket.authorized) return null
  const code = String(socket.authorizationError)
  const alert = code === 'CERT_HAS_EXPIRED' ? TlsAlert.CERTIFICATE_EXPIRED : TlsAlert.CERTIFICATE_UNKNOWN
  return { reason: `its certificate is not trusted: ${code}`, alert }
}

/** `tls.Server` ignores this option. If these internals change, fewer certificates are trusted. */
function applyPartialTrustChain(server: tls.Server, { allowPartialTrustChain }: SecureContextOptions): void {
  const internals = server as { _sharedCreds?: { context?: { setAllowPartialTrustChain?: () => void } } }
  if (allowPartialTrustChain === true) internals._sharedCreds?.context?.setAllowPartialTrustChain?.()
}

/** Links a TCP socket to its TLS socket, for which Node offers no API. */
export function connectionKey({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`
}
