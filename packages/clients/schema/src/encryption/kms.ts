/**
 * Wraps and unwraps data keys. The author of a schema chooses the id of the key. So the id never chooses a host that
 * gets credentials: only the environment of the client does.
 */
import { responseText } from '@ottla/base'
import { SchemaError } from '../format.ts'
import { decrypt, encrypt } from './cipher.ts'
import { KMS_TYPES } from './settings.ts'
import { type Environment, hkdfSync } from './surroundings.ts'

export interface Kms {
  wrap(plain: Buffer): Promise<Buffer>
  unwrap(wrapped: Buffer): Promise<Buffer>
}

const TIMEOUT_MS = 10_000

/** Throws SchemaError if the environment does not allow this key. */
export function kmsOf(type: string, keyId: string, env: Environment): Kms {
  if (type === 'local-kms') return local(env)
  if (type === 'hcvault') return vault(keyId.replace(/^hcvault:\/\//, ''), env)
  throw new SchemaError(`the key is in a KMS of the type ${type}. Ottla has ${KMS_TYPES.join(', ')}`)
}

function needed(env: Environment, name: string): string {
  const value = env[name]
  if (value === undefined || value === '') throw new SchemaError(`the key needs the environment variable ${name}`)
  return value
}

/** For tests. The id of the key plays no part. */
function local(env: Environment): Kms {
  const key = Buffer.from(hkdfSync('sha256', needed(env, 'LOCAL_SECRET'), '', '', 16))
  return {
    wrap: async (plain) => encrypt(key, plain),
    async unwrap(wrapped) {
      const plain = decrypt(key, wrapped)
      if (plain === null) throw new SchemaError('the data key was made with another LOCAL_SECRET')
      return plain
    },
  }
}

/** The transit engine of Vault or OpenBao. The id is the URL of a key: `https://vault:8200/transit/keys/NAME`. */
function vault(keyId: string, env: Environment): Kms {
  const [, origin = '', mount, name] = /^(https?:\/\/[^/]+)\/((?:[\w-]+\/)+)keys\/(\w[\w.-]*)$/.exec(keyId) ?? []
  if (!URL.canParse(origin)) throw new SchemaError('the id of a key in Vault must look like https://HOST:8200/transit/keys/NAME')
  const address = needed(env, 'VAULT_ADDR')
  const own = URL.canParse(address) ? new URL(address).origin : address
  if (new URL(origin).origin !== own)
    throw new SchemaError(`the key is in the Vault at ${new URL(origin).origin}, but the token is only sent to VAULT_ADDR, which is ${own}`)
  const { VAULT_NAMESPACE: namespace } = env
  const headers = { 'x-vault-token': needed(env, 'VAULT_TOKEN'), ...(namespace ? { 'x-vault-namespace': namespace } : {}) }
  const call = async (action: string, body: object, wanted: string): Promise<string> => {
    const found = await post('Vault', `${own}/v1/${mount}${action}/${name}`, headers, JSON.stringify(body))
    return stringIn((found as { readonly data?: unknown } | null)?.data, wanted)
  }
  return {
    wrap: async (plain) => Buffer.from(await call('encrypt', { plaintext: plain.toString('base64') }, 'ciphertext')),
    unwrap: async (wrapped) => Buffer.from(await call('decrypt', { ciphertext: wrapped.toString() }, 'plaintext'), 'base64'),
  }
}

function stringIn(body: unknown, name: string): string {
  const value = (body as Readonly<Record<string, unknown>> | null | undefined)?.[name]
  if (typeof value !== 'string') throw new SchemaError(`the response of the KMS has no ${name}`)
  return value
}

async function post(kms: string, url: string, headers: Readonly<Record<string, string>>, body: string): Promise<unknown> {
  const where = `${kms} at ${new URL(url).origin}`
  let [status, text] = [0, '']
  try {
    // A redirect would take the token to another host.
    const response = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) })
    ;[status, text] = [response.status, await responseText(response)]
  } catch (error) {
    // The message of a wrong header would quote the token.
    const { cause, name } = error as Error & { readonly cause?: { readonly code?: string } }
    throw new SchemaError(`${where} does not respond (${cause?.code ?? name})`, null, true)
  }
  if (status !== 200) {
    const isBusy = status >= 500 || status === 429 || text.includes('ThrottlingException')
    throw new SchemaError(`${where} refuses: ${text.trim().slice(0, 300)} (${status})`, null, isBusy)
  }
  try {
    return JSON.parse(text) as unknown
  } catch {
    throw new SchemaError(`${where} does not respond with JSON`)
  }
}
