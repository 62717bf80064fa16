/** A client for Iceberg's REST catalog. */
import { createHash } from 'node:crypto'
import { type Logger, stringifyJson } from '@ottla/base'
import {
  HttpClient,
  type HttpClientError,
  type HttpRequest,
  type HttpResponse,
  isTransientStatus,
} from '@ottla/http-client'
import { type AwsSigner, awsSigner } from '@ottla/object-store/aws'
import * as v from 'valibot'
import { type Props, withPrefix } from '../../config/read.ts'
import { type Fields, isFields, settingsOf } from '../../data/values.ts'
import { ConfigError, RetriableError } from '../../errors.ts'
import { throwConnectorError } from '../object-store.ts'
import type { IcebergConfig } from './config.ts'
import { type Properties, parseTable, type Table } from './metadata.ts'

const AnyFields = v.custom<Fields>(isFields)
const CatalogConfig = v.pipe(
  AnyFields,
  v.check((body) => 'defaults' in body || 'overrides' in body),
)
/** `parseTable` checks the details. */
const TableResponse = v.object({ metadata: v.object({}) })
const TokenResponse = v.object({ access_token: v.pipe(v.string(), v.regex(/^[!-~]+$/)) })

/** Responses list all snapshots, unless a load asks for less, and the catalog supports that. */
const MAX_RESPONSE_BYTES = 64 * 2 ** 20
/** Some catalogs refuse commits beyond 10 MiB. */
const LARGE_METADATA_BYTES = 8 * 2 ** 20
const EXPIRY_ADVICE = 'Expire old snapshots with a query engine, or set ottla.expire.snapshots=true'

const asFields = (value: unknown): Fields => (isFields(value) ? value : {})

export function usesSigV4(config: IcebergConfig): boolean {
  return config['iceberg.catalog.rest.sigv4-enabled'] || config['iceberg.catalog.rest.auth.type'] === 'sigv4'
}

/** After a RetriableError, the outcome of an update is unknown, and it may still apply. Updates are never resent. */
export class Catalog {
  readonly #config: IcebergConfig
  readonly #headers: Props
  readonly #signal: AbortSignal
  readonly #awsSigner: AwsSigner | null
  readonly #uri: string
  #token: string | null
  /** The catalog's defaults, then the connector's settings, then the catalog's overrides. */
  #settings: Properties | null = null
  readonly #connectorSettings: Props
  readonly #logger: Logger | undefined
  readonly #largeTables = new Set<string>()

  constructor(config: IcebergConfig, props: Props, signal: AbortSignal, logger?: Logger) {
    this.#logger = logger
    this.#config = config
    this.#connectorSettings = withPrefix(props, 'iceberg.catalog.')
    this.#headers = withPrefix(this.#connectorSettings, 'header.')
    this.#signal = signal
    this.#uri = config['iceberg.catalog.uri'].replace(/\/+$/, '')
    this.#token = config['iceberg.catalog.token']
    const accessKeyId = config['iceberg.catalog.rest.access-key-id'] ?? undefined
    const secretAccessKey = config['iceberg.catalog.rest.secret-access-key'] ?? undefined
    this.#awsSigner = usesSigV4(config) ? awsSigner({ accessKeyId, secretAccessKey }) : null
  }

  async settings(): Promise<Properties> {
    if (this.#settings !== null) return this.#settings
    const warehouse = this.#config['iceberg.catalog.warehouse']
    const query = warehouse === null ? '' : `?warehouse=${encodeURIComponent(warehouse)}`
    const response = await this.#request('GET', `/v1/config${query}`)
    const body = requireSuccess(response, 'load its configuration').tryJson(CatalogConfig)
    if (body === undefined) {
      throw new ConfigError('the server is not an Iceberg REST catalog. Check iceberg.catalog.uri')
    }
    this.#settings = {
      ...settingsOf(asFields(body['defaults'])),
      ...this.#connectorSettings,
      ...settingsOf(asFields(body['overrides'])),
    }
    return this.#settings
  }

  /** null if the table does not exist. With `refs`, it may have only the snapshots that branches and tags point to. */
  async load(name: string, snapshots: 'all' | 'refs' = 'refs'): Promise<Table | null> {
    const response = await this.#request('GET', `${await this.#pathOf(name)}?snapshots=${snapshots}`)
    return response.status === 404 ? null : await this.#table(name, requireSuccess(response, `load ${name}`))
  }

  /** Also creates the namespace. If another task wins the race, returns that task's table. */
  async create(name: string, definition: Fields): Promise<Table> {
    const levels = name.split('.')
    const path = (await this.#pathOf(name)).replace(/\/[^/]*$/, '')
    for (let count = 1; count < levels.length; count++) {
      const namespace = levels.slice(0, count)
      const response = await this.#request('POST', `${await this.#root()}/namespaces`, { namespace, properties: {} })
      // A user may be allowed to create tables only.
      if (response.status !== 409 && response.status !== 403) {
        requireSuccess(response, `create ${namespace.join('.')}`)
      }
    }
    const response = await this.#request('POST', path, { name: levels.at(-1), ...definition })
    if (response.status !== 409) requireSuccess(response, `create ${name}`)
    const table = await this.load(name)
    if (table === null) throw new RetriableError(`the new table ${name} is not visible in the catalog yet`)
    return table
  }

  /**
   * Resolves to false if the table has changed, so that a requirement does not hold. Resolves to null if the response
   * is too large to read, so that only a load can tell.
   */
  async commit(table: Table, requirements: readonly Fields[], updates: readonly Fields[]): Promise<boolean | null> {
    const levels = table.name.split('.')
    const response = await this.#request('POST', await this.#pathOf(table.name), {
      identifier: { namespace: levels.slice(0, -1), name: levels.at(-1) },
      requirements: [{ type: 'assert-table-uuid', uuid: table['table-uuid'] }, ...requirements],
      updates,
    }).catch((error: Error) => {
      if ((error.cause as HttpClientError | undefined)?.code !== 'RESPONSE_TOO_LARGE') throw error
      return null
    })
    if ((response?.body.length ?? Infinity) > LARGE_METADATA_BYTES && !this.#largeTables.has(table.name)) {
      this.#largeTables.add(table.name)
      this.#logger?.log('warn', `a table's metadata may outgrow its catalog. ${EXPIRY_ADVICE}`, { table: table.name })
    }
    if (response === null) return null
    if (response.status === 409) return false
    // A concurrent commit to another branch can claim the sequence number, which some catalogs report as 400.
    if (response.status === 400) {
      const now = await this.load(table.name)
      if (now !== null && now['last-sequence-number'] !== table['last-sequence-number']) return false
    }
    // Parsing every snapshot of the table would take longer than the commit.
    if (requireSuccess(response, `commit to ${table.name}`).body.includes('"table-uuid"')) return true
    throw new RetriableError(response.invalid('the catalog did not confirm a commit').message)
  }

  async #table(name: string, response: HttpResponse): Promise<Table> {
    const table = parseTable(name, parseTableResponse(response))
    return { ...table, config: { ...(await this.settings()), ...table.config } }
  }

  async #root(): Promise<string> {
    const { prefix = '' } = await this.settings()
    return prefix === '' ? '/v1' : `/v1/${prefix}`
  }

  async #pathOf(name: string): Promise<string> {
    const levels = name.split('.').map(encodeURIComponent)
    const separator = (await this.settings())['namespace-separator'] ?? '%1F'
    return `${await this.#root()}/namespaces/${levels.slice(0, -1).join(separator)}/tables/${levels.at(-1)}`
  }

  async #request(method: string, path: string, content?: Fields): Promise<HttpResponse> {
    const url = this.#uri + path
    const body = content === undefined ? null : stringifyJson(content)
    const credential = this.#config['iceberg.catalog.credential']
    for (;;) {
      const isNew = credential !== null && this.#token === null
      if (isNew) this.#token = await this.#newToken(credential)
      let headers: Record<string, string> = { 'content-type': 'application/json', ...this.#headers }
      if (this.#token !== null) headers['authorization'] = `Bearer ${this.#token}`
      if (this.#awsSigner !== null) {
        headers['x-amz-content-sha256'] = createHash('sha256')
          .update(body ?? '')
          .digest('hex')
        const region = this.#config['iceberg.catalog.rest.signing-region'] ?? this.#connectorSettings['client.region']!
        const service = this.#config['iceberg.catalog.rest.signing-name']
        headers = await this.#awsSigner({ method, url, headers, region, service }).catch(throwConnectorError)
      }
      const response = await this.#send({ url, method, headers, body })
      const hasExpired = response.status === 401 || response.status === 419
      if (!hasExpired || credential === null || isNew) return response
      this.#token = null
    }
  }

  async #newToken(credential: string): Promise<string> {
    const at = credential.indexOf(':')
    const body = new URLSearchParams({
      grant_type: 'client_credentials',
      ...(at === -1 ? {} : { client_id: credential.slice(0, at) }),
      client_secret: credential.slice(at + 1),
      scope: this.#config['iceberg.catalog.scope'],
    })
    const url = this.#config['iceberg.catalog.oauth2-server-uri'] ?? `${this.#uri}/v1/oauth/tokens`
    const headers = { 'content-type': 'application/x-www-form-urlencoded', ...this.#headers }
    const response = await this.#send({ url, method: 'POST', headers, body: body.toString() })
    const token = requireSuccess(response, 'issue a token').tryJson(TokenResponse)?.access_token
    if (token === undefined) throw new ConfigError(`${response.host} returned no access token`)
    return token
  }

  async #send(request: HttpRequest): Promise<HttpResponse> {
    const http = new HttpClient({ timeoutMs: this.#config['iceberg.control.commit.timeout-ms'], redirect: 'manual' })
    const response = await http
      .send({ ...request, maxBytes: MAX_RESPONSE_BYTES, signal: this.#signal })
      .catch((cause: HttpClientError) => {
        const advice = cause.code === 'RESPONSE_TOO_LARGE' ? '. Expire old snapshots with a query engine' : ''
        const message = `the catalog request failed: ${cause.message}${advice}`
        throw new (cause.code === 'INVALID_REQUEST' ? ConfigError : RetriableError)(message, { cause })
      })
    if (!isTransientStatus(response.status)) return response
    throw new RetriableError(`the request to the catalog at ${response.host} failed: ${reasonOf(response)}`)
  }
}

function parseTableResponse(response: HttpResponse): unknown {
  try {
    return response.json(TableResponse)
  } catch (error) {
    throw new RetriableError(`the catalog request failed: ${(error as Error).message}`)
  }
}

function requireSuccess(response: HttpResponse, purpose: string): HttpResponse {
  if (response.status < 300) return response
  const isLogin = response.status === 401 || response.status === 403
  const fix = isLogin ? 'token, credential or rest.sigv4-enabled' : 'uri and warehouse'
  const hint = isLogin || response.status === 404 ? `. Check iceberg.catalog.${fix}` : ''
  throw new ConfigError(`the catalog rejected the request to ${purpose}: ${reasonOf(response)}${hint}`)
}

function reasonOf(response: HttpResponse): string {
  const { status } = response
  const body = response.tryJson(AnyFields) ?? {}
  const reason = asFields(body['error'])['message'] ?? body['error_description'] ?? body['message'] ?? body['error']
  return typeof reason === 'string' ? `${reason.slice(0, 500)} (status ${status})` : `status ${status}`
}
