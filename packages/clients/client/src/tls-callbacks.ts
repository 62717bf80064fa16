import type { ConnectionOptions } from '@ottla/io-node'
import { callProvider, notify, requireSync } from './callbacks.ts'
import { toError } from './errors.ts'

/** A certificate and its private key: `cert` and `key` in PEM, or `pfx` in PKCS #12. */
export type ClientCertificate = Pick<ConnectionOptions, 'cert' | 'key' | 'pfx' | 'passphrase'>

/** Node calls these functions from event handlers, where an exception would end the process. */
export function withGuardedTlsCallbacks(options: ConnectionOptions): ConnectionOptions {
  const { checkServerIdentity, lookup, pskCallback } = options
  const guarded = { ...options }
  if (checkServerIdentity) {
    guarded.checkServerIdentity = (host, certificate) => {
      try {
        return requireSync('tls.checkServerIdentity', checkServerIdentity(host, certificate))
      } catch (error) {
        return toError(error)
      }
    }
  }
  if (lookup) {
    guarded.lookup = (host, hints, done) =>
      notify(
        () => lookup(host, hints, done),
        (error) => done(error, ''),
      )
  }
  if (pskCallback) {
    guarded.pskCallback = (hint) => {
      try {
        return requireSync('tls.pskCallback', pskCallback(hint))
      } catch {
        // Without a key, the handshake fails unless the broker has a trusted certificate.
        return null
      }
    }
  }
  return guarded
}

export async function withClientCertificate(
  options: ConnectionOptions,
  provide: () => ClientCertificate | Promise<ClientCertificate>,
): Promise<ConnectionOptions> {
  const { cert, key, pfx, passphrase = options.passphrase } = await callProvider('clientCertificate', provide)
  return { ...options, cert, key, pfx, passphrase }
}
