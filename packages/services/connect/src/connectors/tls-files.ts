/** Reads the certificates and keys that a connector's config names. Database drivers would do so without limits. */
import { readConfigBytes } from '@ottla/io-node/config-providers'
import { loadUntrustedKey } from '@ottla/io-node/key-stores'
import { ConfigError } from '../errors.ts'
import { allowedPath } from '../worker/allowlist.ts'

/** Rejects unless the path is allowed, and names a small regular file. */
export async function readTlsFile(path: string): Promise<Buffer> {
  return await readConfigBytes(allowedPath(path))
}

/** Returns a PEM or PKCS #8 DER key as unencrypted PEM. Rejects with a ConfigError if it is unusable. */
export async function readPrivateKey(path: string, passphrase = ''): Promise<string> {
  const { key } = await loadUntrustedKey({ key: await readTlsFile(path), passphrase }).catch((error: Error) => {
    throw new ConfigError(`cannot load the private key in ${path}: ${error.message}`)
  })
  return key.toString()
}
