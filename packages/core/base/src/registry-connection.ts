/** Schema Registry connections, created by the client and used by serdes. */
import type { Clock } from './clock.ts'
import { untilAborted } from './concurrency.ts'
import { responseText } from './response-text.ts'

/** HTTP Basic authentication, or a bearer token. A function is called for each request, so it can renew the token. */
export type RegistryAuthentication =
  | { readonly username: string; readonly password: string }
  | { readonly token: string | (() => string | Promise<string>) }

export interface RegistryAddress {
  /** For example `http://localhost:8081`. It may contain a user name and a password. */
  readonly url: string | URL
  readonly authentication?: RegistryAuthentication
  /** More HTTP headers for each request. */
  readonly headers?: Readonly<Record<string, string>>
  /** The maximum time for one request, in ms. Default 30 s. */
  readonly requestTimeoutMs?: number
  /**
   * Key management settings for encrypted fields, named after the environment variables that they replace, such as
   * `VAULT_ADDR` and `VAULT_TOKEN`. Default: the environment.
   */
  readonly kms?: Readonly<Record<string, string | undefined>> | undefined
  /** The topics to which rules with the action `DLQ` may write with this client's permissions. Default: none. */
  readonly dlqTopics?: readonly string[] | undefined
}

/** A record that a rule with the action DLQ has rejected. */
export interface RuleDeadLetter {
  readonly topic: string
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: Readonly<Record<string, string>>
}

/** What the rules of a schema encrypt. Field names are unqualified. */
export interface EncryptedFields {
  readonly isPayload: boolean
  readonly encrypted: readonly string[]
  readonly plain: readonly string[]
  /** The plain fields that cannot hold a string or bytes. */
  readonly scalar?: readonly string[]
}

/** Serdes call it for each key or value whose schema has encryption. */
export interface EncryptionObserver {
  encrypted(location: { readonly topic: string; readonly part: 'key' | 'value' }, fields: EncryptedFields): void
  decrypted(location: { readonly topic: string; readonly part: 'key' | 'value' }, fields: EncryptedFields): void
}

interface SampledRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: Readonly<Record<string, unknown>>
}

/** Schemas and ids are cached per connection. */
export interface RegistryConnection {
  /** The URL without credentials, for error messages. */
  readonly url: string
  /** If true, serdes keep their schemas in memory and send no request, not even to a registry of their own. */
  readonly isInMemory?: boolean
  /** As in `RegistryAddress`. */
  readonly kms?: RegistryAddress['kms']
  /** As in `RegistryAddress`. */
  readonly dlqTopics?: RegistryAddress['dlqTopics']
  /** Used for key expiry. Default: the system clock. */
  readonly clock?: Pick<Clock, 'now' | 'monotonic'> | undefined
  /** Resolves when the record is stored. */
  readonly sendDeadLetter?: ((letter: RuleDeadLetter) => Promise<unknown>) | undefined
  /** @internal Yields a few of a topic's records, which show whether this registry has the topic's schemas. */
  readonly sampleTopic?: ((topic: string) => AsyncIterable<SampledRecord>) | undefined
  /** `body` is JSON. Rejects if there is no response. */
  request(method: string, path: string, body?: string): Promise<{ readonly status: number; readonly body: string }>
}

/**
 * Classifies an error from reading a record. Only `record` allows skipping it: an `outage` passes, and a fault in the
 * reader's `setup` would affect every record. Errors are matched structurally, because `ottla/schema` is optional.
 */
export function readFailureCause(error: unknown): 'outage' | 'setup' | 'record' {
  const { name, code, status, retriable } = Object(error) as Readonly<Record<string, unknown>>
  if (retriable === true) return 'outage'
  const isDenied = name === 'SchemaError' && (status === 401 || status === 403)
  return isDenied || code === 'NO_REGISTRY' || code === 'NO_KEY' ? 'setup' : 'record'
}

/** The subset of `fetch` that this module uses. */
export type Fetch = (
  url: string,
  request: { method: string; headers: Record<string, string>; signal: AbortSignal; body?: string },
) => Promise<Response>

const REQUEST_TIMEOUT_MS = 30_000

/** Sends nothing yet. Throws TypeError if the URL or the authentication is not valid. */
export function connectRegistry(address: RegistryAddress, send: Fetch = (...all) => fetch(...all)): RegistryConnection {
  const given = String(address.url)
  const parsed = /^https?:\/\//i.test(given) && URL.canParse(given) ? new URL(given) : null
  if (parsed === null) {
    throw new TypeError('the address of the schema registry must be a URL like http://localhost:8081')
  }
  const { requestTimeoutMs = REQUEST_TIMEOUT_MS, authentication = credentialsOf(parsed) } = address
  const authorization = authentication && authorizationOf(authentication)
  const url = `${parsed.origin}${parsed.pathname.replace(/\/$/, '')}`
  return {
    url,
    kms: address.kms,
    dlqTopics: address.dlqTopics,
    async request(method, path, body) {
      const signal = AbortSignal.timeout(requestTimeoutMs)
      const headers = {
        'content-type': 'application/vnd.schemaregistry.v1+json',
        ...address.headers,
        ...(authorization && { authorization: await untilAborted(Promise.resolve(authorization()), signal) }),
      }
      const response = await send(url + path, { method, headers, signal, ...(body !== undefined && { body }) })
      return { status: response.status, body: await responseText(response) }
    },
  }
}

function credentialsOf({ username, password }: URL): RegistryAuthentication | undefined {
  if (username === '') return undefined
  return { username: decodeURIComponent(username), password: decodeURIComponent(password) }
}

function authorizationOf(authentication: RegistryAuthentication): () => Promise<string> | string {
  const { username, password, token } = authentication as Readonly<Record<string, unknown>>
  if (typeof token === 'string') return () => `Bearer ${token}`
  if (typeof token === 'function') return async () => `Bearer ${await (token as () => Promise<string>)()}`
  if (typeof username === 'string' && typeof password === 'string') {
    return () => `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`
  }
  throw new TypeError('the `authentication` of the schema registry must be `{ username, password }` or `{ token }`')
}
