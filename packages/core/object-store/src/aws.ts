/** Resolves region, endpoint and credentials like the AWS CLI, and signs requests (Signature Version 4). */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { ObjectStoreError } from '@ottla/base'
import { isTransientStatus } from '@ottla/http-client'
import { AwsV4Signer } from 'aws4fetch'
import type { ObjectStoreOptions } from './options.ts'

interface Credentials {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string | undefined
}

export interface RequestToSign {
  readonly method: string
  readonly url: string
  readonly region: string
  readonly service: string
  /** Must include `x-amz-content-sha256`. */
  readonly headers: Readonly<Record<string, string>>
}

/** Returns all headers of the request. Rejects with an `ObjectStoreError` if there are no credentials. */
export type AwsSigner = (request: RequestToSign) => Promise<Record<string, string>>

/** A derived key lasts for a day, or until the credentials change. */
const MAX_CACHED_KEYS = 16

const readEnv = (name: string): string | undefined => process.env[name] || undefined

export function awsSigner(options: ObjectStoreOptions): AwsSigner {
  const credentials = credentialsProvider(options)
  const cache = new Map<string, ArrayBuffer>()
  return async (request) => {
    if (cache.size > MAX_CACHED_KEYS) cache.clear()
    const { accessKeyId, secretAccessKey, sessionToken } = await credentials()
    const session = sessionToken === undefined ? {} : { sessionToken }
    const { headers } = await new AwsV4Signer({ ...request, accessKeyId, secretAccessKey, ...session, cache }).sign()
    return Object.fromEntries(headers)
  }
}

/** The region, and the endpoint of S3, from the environment and the profile. */
export async function awsDefaults(): Promise<{ region: string | undefined; endpoint: string | undefined }> {
  let profile: Record<string, string | undefined> = {}
  let services: typeof profile = {}
  if (existsSync(readEnv('AWS_CONFIG_FILE') ?? join(homedir(), '.aws', 'config'))) {
    const { loadSharedConfigFiles } = await import('@smithy/core/config')
    const { configFile } = await loadSharedConfigFiles({ ignoreCache: true })
    profile = configFile[readEnv('AWS_PROFILE') ?? 'default'] ?? {}
    services = configFile[`services.${profile['services']}`] ?? {}
  }
  const isIgnored =
    (readEnv('AWS_IGNORE_CONFIGURED_ENDPOINT_URLS') ?? profile['ignore_configured_endpoint_urls']) === 'true'
  const endpoint =
    readEnv('AWS_ENDPOINT_URL_S3') ??
    readEnv('AWS_ENDPOINT_URL') ??
    services['s3.endpoint_url'] ??
    profile['endpoint_url']
  return {
    region: readEnv('AWS_REGION') ?? readEnv('AWS_DEFAULT_REGION') ?? profile['region'],
    endpoint: isIgnored ? undefined : endpoint,
  }
}

function credentialsProvider({
  accessKeyId,
  secretAccessKey,
  sessionToken,
}: ObjectStoreOptions): () => Promise<Credentials> {
  if (accessKeyId !== undefined && secretAccessKey !== undefined) {
    return async () => ({ accessKeyId, secretAccessKey, sessionToken })
  }
  if ((accessKeyId ?? secretAccessKey ?? sessionToken) !== undefined) {
    throw new ObjectStoreError('refused', 'set both the access key and its secret, or neither')
  }
  const [id, secret, token] = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'].map(readEnv)
  if (id !== undefined && secret !== undefined) {
    return async () => ({ accessKeyId: id, secretAccessKey: secret, sessionToken: token })
  }
  let chain: Promise<() => Promise<Credentials>> | undefined
  let hasResolvedBefore = false
  return async () => {
    chain ??= import('./aws-chain.ts').then(({ credentialChain }) => credentialChain())
    try {
      const found = await (await chain)()
      hasResolvedBefore = true
      return found
    } catch (cause) {
      const reason = (cause as Error).message
      if (hasResolvedBefore || !isPermanent(cause)) {
        throw new ObjectStoreError('unavailable', `failed to obtain AWS credentials: ${reason}`, { cause })
      }
      const fix =
        'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or attach an IAM role to the machine'
      throw new ObjectStoreError('refused', `no AWS credentials found (${reason}). ${fix}`, { cause })
    }
  }
}

/** Whether no source of credentials is configured, or STS has refused the role. Anything else may be an outage. */
function isPermanent(error: unknown): boolean {
  const { name, $metadata } = error as Error & { readonly $metadata?: { readonly httpStatusCode?: number } }
  // The chain moves on after a failure of the container's endpoint, and forgets it.
  if ($metadata === undefined) {
    return !['FULL', 'RELATIVE'].some((kind) => readEnv(`AWS_CONTAINER_CREDENTIALS_${kind}_URI`))
  }
  const status = $metadata.httpStatusCode ?? 0
  return status >= 400 && !isTransientStatus(status) && !/Throttl|IDPCommunication/.test(name)
}
