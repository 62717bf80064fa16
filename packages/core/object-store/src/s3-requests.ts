import { hash, subtle } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { ObjectStoreError } from '@ottla/base'
import { HttpClient, HttpClientError, type HttpResponse } from '@ottla/http-client'
import { type AwsSigner, awsSigner } from './aws.ts'
import { Deadlines } from './deadlines.ts'
import type { ObjectStoreOptions } from './options.ts'
import { isRegion, redirectRegionOf, toStoreError } from './s3-errors.ts'

export interface S3Request {
  /** The prefix of error messages. */
  readonly description: string
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** Includes the store's prefix. Empty for bucket-level requests. */
  readonly key: string
  readonly query?: Readonly<Record<string, string>>
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Buffer
  /** The size limit of a successful response. Default: the limit for XML. */
  readonly maxBytes?: number
}

const MAX_ATTEMPTS = 4
const FIRST_BACKOFF_MS = 100
const MAX_XML_BYTES = 8 * 1024 * 1024
const MAX_CONNECTIONS = 64

const uriEncode = (text: string): string =>
  encodeURIComponent(text.toWellFormed()).replaceAll(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  )

/** Sends signed requests to one bucket. */
export class S3Requests {
  readonly deadlines: Deadlines
  readonly #bucket: string
  readonly #options: ObjectStoreOptions
  readonly #sign: AwsSigner
  readonly #http: HttpClient
  readonly #isSecure: boolean
  #region: string
  /** A bucket with Object Lock demands it. Elsewhere it would only cost time, and directory buckets refuse it. */
  #needsMd5 = false

  constructor(bucket: string, options: ObjectStoreOptions, timeoutMs: number) {
    const { endpoint, region = 'us-east-1' } = options
    if (endpoint !== undefined && !(/^https?:\/\/[^@?#]+$/.test(endpoint) && URL.canParse(endpoint))) {
      throw new ObjectStoreError(
        'refused',
        'the endpoint must be a URL without credentials, such as http://localhost:9000',
      )
    }
    if (!isRegion(region)) {
      throw new ObjectStoreError('refused', `invalid region "${region}". Expected a name such as eu-west-1`)
    }
    this.#bucket = bucket
    this.#options = options
    this.#region = region
    this.#sign = awsSigner(options)
    this.#isSecure = !endpoint?.startsWith('http:')
    // The inactivity timeout is short enough to leave time for a retry.
    const bulk = { maxConnections: MAX_CONNECTIONS, idleTimeoutMs: Math.ceil(timeoutMs / 3) }
    this.#http = new HttpClient({ timeoutMs: null, redirect: 'manual', bulk })
    this.deadlines = new Deadlines(timeoutMs)
  }

  /** Resolves only with a successful response. */
  send(request: S3Request): Promise<HttpResponse> {
    return this.deadlines.run(request.description, async (signal) => {
      const headers = { ...request.headers, 'x-amz-content-sha256': await this.#payloadHash(request.body) }
      let mayHaveBeenApplied = false
      let needsMd5 = this.#needsMd5
      for (let attempt = 1; ; attempt++) {
        const region = this.#region
        const md5 = needsMd5 && request.body && { 'content-md5': hash('md5', request.body, 'base64') }
        const outcome = await this.#attempt({ ...request, headers: { ...headers, ...md5 } }, region, signal)
        if (!(outcome instanceof Error)) {
          this.#needsMd5 ||= needsMd5
          return outcome
        }
        if (
          outcome.serviceCode === 'InvalidRequest' &&
          request.method === 'PUT' &&
          !needsMd5 &&
          attempt < MAX_ATTEMPTS
        ) {
          needsMd5 = true
          continue
        }
        if (outcome.code === 'exists' && mayHaveBeenApplied) {
          throw new ObjectStoreError(
            'unavailable',
            `${request.description} failed: the object exists, possibly from an earlier attempt of this call`,
          )
        }
        if (attempt === MAX_ATTEMPTS || (!outcome.retriable && region === this.#region)) throw outcome
        if (!outcome.retriable) continue
        mayHaveBeenApplied = true
        await sleep(FIRST_BACKOFF_MS * 2 ** (attempt - 1) * (0.5 + Math.random()), undefined, { signal })
      }
    })
  }

  close(): void {
    this.deadlines.close()
    this.#http.close()
  }

  /**
   * The server rejects a body that does not match this hash. TLS alone would miss corruption in a proxy. Unlike the
   * `x-amz-checksum-*` headers, the hash is part of Signature Version 4, so S3-compatible servers accept it.
   */
  async #payloadHash(body: Buffer | undefined): Promise<string> {
    if (this.#options.checksums === false && this.#isSecure && body !== undefined) return 'UNSIGNED-PAYLOAD'
    return Buffer.from(await subtle.digest('SHA-256', (body ?? Buffer.alloc(0)) as Buffer<ArrayBuffer>)).toString('hex')
  }

  async #attempt(request: S3Request, region: string, signal: AbortSignal): Promise<HttpResponse | ObjectStoreError> {
    const { description, method, body, maxBytes = MAX_XML_BYTES } = request
    const url = this.#urlOf(request, region)
    let response: HttpResponse
    try {
      const headers = await this.#sign({ method, url: url.href, region, service: 's3', headers: request.headers ?? {} })
      response = await this.#http.send({ url: url.href, method, headers, body, maxBytes, signal })
    } catch (cause) {
      if (cause instanceof ObjectStoreError) return cause
      // The signer's error would quote the header.
      const { code, reason } =
        cause instanceof HttpClientError
          ? cause
          : { code: 'INVALID_REQUEST', reason: 'a header or credential is invalid' }
      if (code === 'RESPONSE_TOO_LARGE' || code === 'INVALID_REQUEST') {
        return new ObjectStoreError('refused', `${description} failed: ${reason}`)
      }
      const message = `${description} failed: ${url.host} cannot be reached: ${reason}. Check the endpoint and the network`
      return new ObjectStoreError('unavailable', message, { cause })
    }
    // CompleteMultipartUpload can report an error in a 200 response.
    const hasErrorBody = method === 'POST' && response.body.includes('<Error>')
    if (response.ok && !hasErrorBody) {
      if (isConfirmed(request, response)) return response
      const { reason } = response.invalid(`the response of ${url.host} is not from an S3-compatible server`)
      return new ObjectStoreError('unavailable', `${description} failed: ${reason}`)
    }
    if (this.#options.region === undefined) this.#region = redirectRegionOf(response, region) ?? this.#region
    return toStoreError(description, response, region)
  }

  #urlOf({ key, query = {} }: S3Request, region: string): URL {
    const { endpoint, pathStyle = endpoint !== undefined || !/^[a-z\d-]+$/.test(this.#bucket) } = this.#options
    const { protocol, host, pathname } = new URL(
      endpoint ?? `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`,
    )
    const base = pathname.replace(/\/$/, '')
    // An IP address has no subdomains.
    const usesPathStyle = pathStyle || /^(\[|[\d.:]+$)/.test(host)
    const bucket = usesPathStyle ? `${host}${base}/${this.#bucket}` : `${this.#bucket}.${host}${base}`
    const search = Object.entries(query).map(([name, value]) => `${name}=${uriEncode(value)}`)
    const path = key.split('/').map(uriEncode).join('/')
    return new URL(`${protocol}//${bucket}/${path}${search.length === 0 ? '' : `?${search.join('&')}`}`)
  }
}

/** Tells S3's response from a login page. The callers check those responses that are XML. */
function isConfirmed({ method, key }: S3Request, { headers, body }: HttpResponse): boolean {
  if (method === 'POST' || key === '') return true
  if (method === 'DELETE') return body.length === 0
  if (headers['etag'] === undefined) return false
  if (method === 'PUT') return body.length === 0
  // Web servers send an ETag too.
  return !headers['content-type']?.startsWith('text/html') || 'x-amz-request-id' in headers
}
