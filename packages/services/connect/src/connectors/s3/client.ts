/** Stores objects in S3 and in servers with the same interface. */

import { createHash } from 'node:crypto'
import { responseText } from '@ottla/base'
import type { AwsClient } from 'aws4fetch'
import { ConfigError, RetriableError } from '../../errors.ts'
import { installed } from '../installed.ts'
import type { S3Config } from './config.ts'

interface Keys {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string
}

/**
 * The parts of AWS that know where a machine, a container or a user has its keys. It is large, so only those who need
 * it install it.
 */
const PROVIDERS = '@aws-sdk/credential-providers'

const NO_KEYS =
  'S3 has no keys here. Set aws.access.key.id and aws.secret.access.key, or the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The use of a profile, a role or the keys of a machine'

export class S3Client {
  readonly #aws: AwsClient
  readonly #keys: () => Promise<Keys>
  readonly #bucket: URL
  readonly #headers: Readonly<Record<string, string>>
  readonly #signal: AbortSignal

  private constructor(aws: AwsClient, keys: () => Promise<Keys>, config: S3Config, signal: AbortSignal) {
    this.#aws = aws
    this.#keys = keys
    this.#bucket = addressOf(config)
    this.#headers = headersOf(config)
    this.#signal = signal
  }

  static async open(config: S3Config, signal: AbortSignal): Promise<S3Client> {
    const { AwsClient } = await import('aws4fetch')
    const keys = await keysOf(config)
    // The worker repeats failed requests.
    const aws = new AwsClient({ ...(await keys()), service: 's3', region: config['s3.region'], retries: 0 })
    const client = new S3Client(aws, keys, config, signal)
    const { status } = await client.#send('HEAD', client.#bucket)
    if (status === 404) throw new ConfigError(`the bucket ${config['s3.bucket.name']} does not exist. Create it first`)
    return client
  }

  /** Replaces an object with the same name. */
  async put(name: string, body: Buffer): Promise<void> {
    const url = new URL(this.#bucket)
    url.pathname += name.split('/').map(encodeURIComponent).join('/')
    const response = await this.#send('PUT', url, body)
    const answer = await responseText(response)
    if (response.ok) return
    const [code, reason] = ['Code', 'Message'].map((tag) => new RegExp(`<${tag}>(.*?)</${tag}>`, 's').exec(answer)?.[1])
    const message = `the server did not store ${name}: ${code ?? response.status} ${reason ?? ''}`.trim()
    throw response.status >= 500 || response.status === 429 ? new RetriableError(message) : new Error(message)
  }

  async #send(method: string, url: URL, body?: Buffer): Promise<Response> {
    const hash = createHash('sha256')
      .update(body ?? '')
      .digest('hex')
    const headers = { 'x-amz-content-sha256': hash, ...(body === undefined ? {} : this.#headers) }
    const sent = body === undefined ? {} : { body: new Uint8Array(body) }
    const aws = await this.#keys()
    try {
      return await this.#aws.fetch(url.href, { method, headers, ...sent, aws, signal: this.#signal })
    } catch (error) {
      const { message, cause } = error as Error
      const reason = cause instanceof Error && cause.message !== '' ? cause.message : message
      throw new RetriableError(`${url.host} cannot be reached: ${reason}`, { cause: error })
    }
  }
}

/** The address of the bucket, with `/` at its end. */
function addressOf(config: S3Config): URL {
  const { 's3.region': region, 's3.bucket.name': bucket, 'store.url': store } = config
  const domain = region.startsWith('cn-') ? 'amazonaws.com.cn' : 'amazonaws.com'
  const url = new URL(store ?? `https://s3.${region}.${domain}`)
  if (!url.pathname.endsWith('/')) url.pathname += '/'
  if (config['s3.path.style.access.enabled']) url.pathname += `${bucket}/`
  else url.hostname = `${bucket}.${url.hostname}`
  return url
}

function headersOf(config: S3Config): Record<string, string> {
  const headers = {
    'x-amz-acl': config['s3.acl.canned'],
    'x-amz-server-side-encryption': config['s3.ssea.name'],
    'x-amz-server-side-encryption-aws-kms-key-id': config['s3.sse.kms.key.id'],
  }
  return Object.fromEntries(Object.entries(headers).filter((entry): entry is [string, string] => entry[1] !== null))
}

/** The keys may change while the task runs. */
async function keysOf(config: S3Config): Promise<() => Promise<Keys>> {
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: token } = process.env
  const { 'aws.access.key.id': ownId, 'aws.secret.access.key': ownSecret } = config
  if (ownId !== null && ownSecret !== null) {
    return async () => ({ accessKeyId: ownId, secretAccessKey: ownSecret })
  }
  if (id !== undefined && secret !== undefined) {
    const session = token === undefined ? {} : { sessionToken: token }
    return async () => ({ accessKeyId: id, secretAccessKey: secret, ...session })
  }
  const providers = (await installed(PROVIDERS, NO_KEYS)) as { fromNodeProviderChain: () => () => Promise<Keys> }
  return providers.fromNodeProviderChain()
}
