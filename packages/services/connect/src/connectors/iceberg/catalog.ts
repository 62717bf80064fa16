/** A client for Iceberg's REST catalog. */
import { createHash } from 'node:crypto'
import { stringifyJson } from '@ottla/base'
import {
  HttpClient,
  type HttpClientError,
  type HttpRequest,
  type HttpResponse,
  isTransientStatus,
  type ResponseSchema,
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
/** The response to a load or a commit. `parseTable` checks the details. */
const TableResponse = v.object({ metadata: v.object({}) })
const TokenResponse = v.object({ access_token: v.pipe(v.string(), v.regex(/^[!-~]+$/)) })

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

  constructor(config: IcebergConfig, props: Props, signal: AbortSignal) {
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

  /** null if the table does not exist. */
  async load(name: string): Promise<Table | null> {
    const response = await this.#request('GET', await this.#pathOf(name))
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

  /** Returns false if the table has changed, so that a requirement does not hold. */
  async commit(table: Table, requirements: readonly Fields[], updates: readonly Fields[]): Promise<boolean> {
    const levels = table.name.split('.')
    const response = await this.#request('POST', await this.#pathOf(table.name), {
      identifier: { namespace: levels.slice(0, -1), name: levels.at(-1) },
      requirements: [{ type: 'assert-table-uuid', uuid: table['table-uuid'] }, ...requirements],
      updates,
    })
    if (response.status === 409) return false
    // A concurrent commit to another branch can claim the sequence number, which some catalogs report as 400.
    if (response.status === 400) {
      const now = await this.load(table.name)
      if (now !== null && now['last-sequence-number'] !== table['last-sequence-number']) return false
    }
    parseSuccessBody(requireSuccess(response, `commit to ${table.name}`), TableResponse)
    return true
  }

  async #table(name: string, response: HttpResponse): Promise<Table> {
    const table = parseTable(name, parseSuccessBody(response, TableResponse))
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
      .send({ ...request, signal: this.#signal })
      .catch(({ code, message }: HttpClientError) => {
        throw new (code === 'INVALID_REQUEST' ? ConfigError : RetriableError)(`the catalog request failed: ${message}`)
      })
    if (!isTransientStatus(response.status)) return response
    throw new RetriableError(`the request to the catalog at ${response.host} failed: ${reasonOf(response)}`)
  }
}

function parseSuccessBody<T>(response: HttpResponse, schema: ResponseSchema<T>): T {
  try {
    return response.json(schema)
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
