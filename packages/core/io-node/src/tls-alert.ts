/**
 * Fatal alerts for rejected client certificates. Node lets OpenSSL accept every certificate, reports the verdict at the
 * end of the handshake, and has no API to send an alert. Without one, clients see a network error and retry forever.
 *
 * Node reports the verdict before it sends the server's remaining handshake records, and the alert takes their place.
 * In TLS 1.2 it therefore precedes ChangeCipherSpec, and is not encrypted. In TLS 1.3 it is the first record under the
 * application traffic key. The alert only informs the client: rejecting the connection never depends on it.
 */
import { type CipherGCMTypes, createCipheriv, createHmac } from 'node:crypto'
import type { Server, TLSSocket } from 'node:tls'

/** RFC 8446, section 6. */
export const TlsAlert = {
  HANDSHAKE_FAILURE: 40,
  CERTIFICATE_EXPIRED: 45,
  CERTIFICATE_UNKNOWN: 46,
  CERTIFICATE_REQUIRED: 116,
} as const

const ALERT_RECORD = 21
const APPLICATION_DATA_RECORD = 23
const FATAL = 2
const IV_BYTES = 12
const TAG_BYTES = 16
const TLS13_SUITES: Readonly<Record<string, { cipher: string; hash: string; keyBytes: number }>> = {
  TLS_AES_128_GCM_SHA256: { cipher: 'aes-128-gcm', hash: 'sha256', keyBytes: 16 },
  TLS_AES_256_GCM_SHA384: { cipher: 'aes-256-gcm', hash: 'sha384', keyBytes: 32 },
  TLS_CHACHA20_POLY1305_SHA256: { cipher: 'chacha20-poly1305', hash: 'sha256', keyBytes: 32 },
}

export class AlertEncoder {
  readonly #trafficSecrets = new WeakMap<TLSSocket, Buffer>()

  constructor(server: Server) {
    server.on('keylog', (line, socket) => {
      const [label, , secret] = line.toString().trim().split(' ')
      if (label === 'SERVER_TRAFFIC_SECRET_0') this.#trafficSecrets.set(socket, Buffer.from(secret!, 'hex'))
    })
  }

  /** Drops the secret of an accepted connection. */
  forget(socket: TLSSocket): void {
    this.#trafficSecrets.delete(socket)
  }

  /** The record for the underlying TCP socket, or null for an unknown cipher suite. Valid during `secureConnection`. */
  encode(socket: TLSSocket, alert: number): Buffer | null {
    if (socket.getProtocol() !== 'TLSv1.3') return Buffer.of(...recordHeader(ALERT_RECORD, 2), FATAL, alert)
    const secret = this.#trafficSecrets.get(socket)
    const suite = TLS13_SUITES[socket.getCipher().standardName]
    if (secret === undefined || suite === undefined) return null
    const key = expandLabel(suite.hash, secret, 'key', suite.keyBytes)
    // The nonce of record 0 is the IV itself.
    const nonce = expandLabel(suite.hash, secret, 'iv', IV_BYTES)
    const plaintext = Buffer.of(FATAL, alert, ALERT_RECORD)
    const header = recordHeader(APPLICATION_DATA_RECORD, plaintext.length + TAG_BYTES)
    const cipher = createCipheriv(suite.cipher as CipherGCMTypes, key, nonce, { authTagLength: TAG_BYTES }).setAAD(
      header,
    )
    return Buffer.concat([header, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()])
  }
}

/** For records shorter than 256 bytes. Both protocol versions write the version 3.3. */
function recordHeader(type: number, length: number): Buffer {
  return Buffer.of(type, 3, 3, 0, length)
}

/** HKDF-Expand-Label with an empty context (RFC 8446, section 7.1), for at most one block of output. */
function expandLabel(hash: string, secret: Buffer, label: string, length: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`)
  const info = Buffer.of(0, length, name.length, ...name, 0)
  return createHmac(hash, secret).update(info).update(Buffer.of(1)).digest().subarray(0, length)
}
