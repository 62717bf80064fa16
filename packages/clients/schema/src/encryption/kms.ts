/**
 * Wraps and unwraps data keys. Schema authors control the key id, so only the client's environment may determine which
 * host receives credentials.
 */
import { type ObjectStoreError } from '@ottla/base'
import { HttpClient, type HttpClientError, isTransientStatus, type ResponseSchema } from '@ottla/http-client'
import type { AwsSigner } from '@ottla/object-store/aws'
import * as v from 'valibot'
import { SchemaError } from '../format.ts'
import { decrypt, encrypt } from './cipher.ts'
import { createHash, type Environment, hkdfSync } from './environment.ts'
import { KMS_TYPES } from './settings.ts'

export interface Kms {
  wrap(plain: Buffer): Promise<Buffer>
  unwrap(wrapped: Buffer): Promise<Buffer>
}

const http = new HttpClient({ timeoutMs: 10_000, redirect: 'manual' })

/** Throws SchemaError if the environment does not allow this key. */
export function createKms(type: string, keyId: string, env: Environment): Kms {
  if (type === 'local-kms') return localKms(env)
  if (type === 'hcvault') return vaultKms(keyId.replace(/^hcvault:\/\//, ''), env)
  if (type === 'aws-kms') return awsKms(keyId.replace(/^aws-kms:\/\//, ''), env)
  throw new SchemaError('ENCRYPTION_FAILED', `unsupported KMS type ${type}. Supported types: ${KMS_TYPES.join(', ')}`)
}

function requireEnv(env: Environment, name: string): string {
  const value = env[name]
  if (value === undefined || value === '') {
    throw new SchemaError('ENCRYPTION_FAILED', `the KMS key requires environment variable ${name}`)
  }
  return value
}

/** For tests. Ignores the key id. */
function localKms(env: Environment): Kms {
  const key = Buffer.from(hkdfSync('sha256', requireEnv(env, 'LOCAL_SECRET'), '', '', 16))
  return {
    wrap: async (plain) => encrypt(key, plain),
    async unwrap(wrapped) {
      const plain = decrypt(key, wrapped)
      if (plain === null) {
        throw new SchemaError(
          'ENCRYPTION_FAILED',
          'cannot decrypt the data key: it was encrypted with a different LOCAL_SECRET',
        )
      }
      return plain
    },
  }
}

/** The transit engine of Vault or OpenBao. The id is the URL of a key: `https://vault:8200/transit/keys/NAME`. */
function vaultKms(keyId: string, env: Environment): Kms {
  const [, origin = '', mount, name] = /^(https?:\/\/[^/]+)\/((?:[\w-]+\/)+)keys\/(\w[\w.-]*)$/.exec(keyId) ?? []
  if (!URL.canParse(origin)) {
    throw new SchemaError('ENCRYPTION_FAILED', 'a Vault key id must have the form https://HOST:8200/transit/keys/NAME')
  }
  const address = requireEnv(env, 'VAULT_ADDR')
  const trustedOrigin = URL.canParse(address) ? new URL(address).origin : address
  if (new URL(origin).origin !== trustedOrigin) {
    throw new SchemaError(
      'ENCRYPTION_FAILED',
      `refusing to contact the Vault at ${new URL(origin).origin}: the token is only sent to VAULT_ADDR, which is ${trustedOrigin}`,
    )
  }
  const { VAULT_NAMESPACE: namespace } = env
  const headers = {
    'x-vault-token': requireEnv(env, 'VAULT_TOKEN'),
    ...(namespace ? { 'x-vault-namespace': namespace } : {}),
  }
  const call = async (action: string, body: object, responseField: string): Promise<string> => {
    const request = { url: `${trustedOrigin}/v1/${mount}${action}/${name}`, headers, body: JSON.stringify(body) }
    const { data } = await post('Vault', request, v.object({ data: v.object({ [responseField]: v.string() }) }))
    return data[responseField]!
  }
  return {
    wrap: async (plain) => Buffer.from(await call('encrypt', { plaintext: plain.toString('base64') }, 'ciphertext')),
    unwrap: async (wrapped) =>
      Buffer.from(await call('decrypt', { ciphertext: wrapped.toString() }, 'plaintext'), 'base64'),
  }
}

/** A region with any other form could be the name of a bucket: `kms.s3.amazonaws.com`. */
const KEY_ARN = /^arn:(aws|aws-us-gov|aws-cn):kms:([a-z]{2}(?:-[a-z]+){1,2}-\d):\d{12}:(?:key|alias)\/[\w/-]+$/

/** Shared, so that a role's credentials are cached, and outlast an outage of STS. */
let roleSigner: AwsSigner | undefined

function awsKms(arn: string, env: Environment): Kms {
  const [, partition, region] = KEY_ARN.exec(arn) ?? []
  if (region === undefined) {
    throw new SchemaError('ENCRYPTION_FAILED', 'an AWS KMS key id must have the form arn:aws:kms:REGION:ACCOUNT:key/ID')
  }
  const url =
    env['AWS_ENDPOINT_URL_KMS'] ||
    env['AWS_ENDPOINT_URL'] ||
    `https://kms.${region}.amazonaws.com${partition === 'aws-cn' ? '.cn' : ''}/`
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  } = env
  const credentials =
    accessKeyId && secretAccessKey ? { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) } : null
  const call = async (action: string, requestField: string, bytes: Buffer, responseField: string): Promise<Buffer> => {
    const { awsSigner } = await import('@ottla/object-store/aws')
    const body = JSON.stringify({ KeyId: arn, [requestField]: bytes.toString('base64') })
    const headers = {
      'content-type': 'application/x-amz-json-1.1',
      'x-amz-target': `TrentService.${action}`,
      'x-amz-content-sha256': createHash('sha256').update(body).digest('hex'),
    }
    const sign = credentials === null ? (roleSigner ??= awsSigner({})) : awsSigner(credentials)
    const signed = await sign({ method: 'POST', url, region, service: 'kms', headers }).catch((error: unknown) => {
      const { message, retriable } = error as ObjectStoreError
      throw new SchemaError('ENCRYPTION_FAILED', message, null, retriable)
    })
    const response = await post('AWS KMS', { url, headers: signed, body }, v.object({ [responseField]: v.string() }))
    return Buffer.from(response[responseField]!, 'base64')
  }
  return {
    wrap: (plain) => call('Encrypt', 'Plaintext', plain, 'CiphertextBlob'),
    unwrap: (wrapped) => call('Decrypt', 'CiphertextBlob', wrapped, 'Plaintext'),
  }
}

async function post<T>(
  kms: string,
  request: { readonly url: string; readonly headers: Readonly<Record<string, string>>; readonly body: string },
  schema: ResponseSchema<T>,
): Promise<T> {
  const where = `${kms} at ${new URL(request.url).origin}`
  const response = await http.send({ ...request, method: 'POST' }).catch(({ reason }: HttpClientError) => {
    throw new SchemaError('ENCRYPTION_FAILED', `the request to ${where} failed (${reason})`, null, true)
  })
  const { status, text } = response
  if (status !== 200) {
    const isRetriable = isTransientStatus(status) || text.includes('ThrottlingException')
    throw new SchemaError(
      'ENCRYPTION_FAILED',
      `${where} refuses: ${text.trim().slice(0, 300)} (${status})`,
      null,
      isRetriable,
    )
  }
  const result = response.tryJson(schema)
  if (result !== undefined) return result
  throw new SchemaError('ENCRYPTION_FAILED', `${where} returned no key. Check its address and any proxy`, null, true)
}
