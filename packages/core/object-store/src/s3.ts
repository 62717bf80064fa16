import {
  type ByteRange,
  checkObjectKey,
  type ObjectSource,
  type ObjectStore,
  ObjectStoreError,
  type PutOptions,
  type StoredObject,
} from '@ottla/base'
import { awsDefaults } from './aws.ts'
import { readRange, sizeOf } from './deadlines.ts'
import { type Limits, MAX_GET_BYTES, type ObjectStoreOptions } from './options.ts'
import { type S3Request, S3Requests } from './s3-requests.ts'
import { elementsOf, escapeXml, textOf } from './xml.ts'

const MAX_PARTS = 10_000
const PARALLEL_PARTS = 4

type Target = Pick<S3Request, 'description' | 'key'>

export class S3Store implements ObjectStore {
  readonly url: string
  /** Empty, or ends with `/`. */
  readonly #prefix: string
  readonly #requests: S3Requests
  readonly #partSizeBytes: number
  readonly #objectHeaders: Readonly<Record<string, string>>

  private constructor(bucket: string, prefix: string, options: ObjectStoreOptions, limits: Limits) {
    const { headers, storageClass } = options
    this.url = `s3://${bucket}/${prefix}`.slice(0, -1)
    this.#prefix = prefix
    this.#requests = new S3Requests(bucket, options, limits.timeoutMs)
    this.#partSizeBytes = limits.partSizeBytes
    this.#objectHeaders = {
      ...headers,
      ...(storageClass === undefined ? {} : { 'x-amz-storage-class': storageClass }),
    }
  }

  static async open(bucket: string, prefix: string, options: ObjectStoreOptions, limits: Limits): Promise<S3Store> {
    const defaults = await awsDefaults()
    const { region = defaults.region, endpoint = defaults.endpoint } = options
    return new S3Store(bucket, prefix, { ...options, region, endpoint }, limits)
  }

  async put(key: string, body: Buffer | ObjectSource, { ifAbsent }: PutOptions = {}): Promise<void> {
    const target = this.#target('put', key)
    const condition = ifAbsent ? { 'if-none-match': '*' } : {}
    const length = sizeOf(body)
    if (length > this.#partSizeBytes) return await this.#putMultipart(target, body, condition)
    const bytes = await this.#read(target, body, { position: 0, length })
    await this.#requests.send({
      ...target,
      method: 'PUT',
      headers: { ...this.#objectHeaders, ...condition },
      body: bytes,
    })
  }

  async get(key: string, range?: ByteRange): Promise<Buffer> {
    const request = { ...this.#target('get', key), method: 'GET' } as const
    if (range === undefined) return (await this.#requests.send({ ...request, maxBytes: MAX_GET_BYTES })).body
    const { position, length } = range
    const end = position + length
    const rangeHeader = { range: `bytes=${position}-${end - 1}` }
    const { body, headers } = await this.#requests.send({ ...request, headers: rangeHeader, maxBytes: length })
    if (body.length < length) throw new ObjectStoreError('short', `${this.url}/${key} ends before byte ${end}`)
    if (!(headers['content-range'] ?? 'bytes 0-').startsWith(`bytes ${position}-`)) {
      throw new ObjectStoreError(
        'refused',
        `${request.description} failed: the server returned a different byte range than requested`,
      )
    }
    return body
  }

  async *list(prefix: string): AsyncIterable<StoredObject> {
    const description = `list of ${this.url}/${prefix}`
    const baseQuery = { 'list-type': '2', 'encoding-type': 'url', prefix: this.#prefix + prefix }
    const invalid = (): Error =>
      new ObjectStoreError(
        'refused',
        `${description} failed: the response is not a valid list. Check that the endpoint is S3-compatible`,
      )
    for (let token: string | undefined; ;) {
      const query = token === undefined ? baseQuery : { ...baseQuery, 'continuation-token': token }
      const xml = (await this.#requests.send({ description, method: 'GET', key: '', query })).body.toString()
      if (!xml.includes('</ListBucketResult>')) throw invalid()
      const isEncoded = textOf(xml, 'EncodingType') === 'url'
      for (const entry of elementsOf(xml, 'Contents')) {
        const text = textOf(entry, 'Key') ?? ''
        const key = isEncoded ? new URLSearchParams(`k=${text.replaceAll('&', '%26')}`).get('k')! : text
        const size = Number(textOf(entry, 'Size'))
        if (!key.startsWith(baseQuery.prefix) || !Number.isSafeInteger(size)) throw invalid()
        // Consoles create such objects to show empty folders.
        if (!key.endsWith('/')) yield { key: key.slice(this.#prefix.length), size }
      }
      if (textOf(xml, 'IsTruncated') !== 'true') return
      const next = textOf(xml, 'NextContinuationToken')
      if (next === undefined || next === token) throw invalid()
      token = next
    }
  }

  async delete(key: string): Promise<void> {
    await this.#requests.send({ ...this.#target('delete', key), method: 'DELETE' }).catch((error: ObjectStoreError) => {
      if (error.code !== 'missing') throw error
    })
  }

  close(): void {
    this.#requests.close()
  }

  async #putMultipart(target: Target, body: Buffer | ObjectSource, condition: Record<string, string>): Promise<void> {
    const size = sizeOf(body)
    const partSize = Math.max(this.#partSizeBytes, Math.ceil(size / MAX_PARTS))
    const createResponse = await this.#requests.send({
      ...target,
      method: 'POST',
      query: { uploads: '' },
      headers: this.#objectHeaders,
    })
    const uploadId = textOf(createResponse.body.toString(), 'UploadId')
    if (uploadId === undefined) {
      throw new ObjectStoreError('refused', `${target.description} failed: the server returned no multipart upload id`)
    }
    const parts: string[] = []
    const failures: unknown[] = []
    let next = 0
    const sendParts = async (): Promise<void> => {
      while (next * partSize < size && failures.length === 0) {
        const index = next++
        const position = index * partSize
        const bytes = await this.#read(target, body, { position, length: Math.min(partSize, size - position) })
        const query = { partNumber: String(index + 1), uploadId }
        const { headers } = await this.#requests.send({ ...target, method: 'PUT', query, body: bytes })
        parts[index] = `<Part><PartNumber>${index + 1}</PartNumber><ETag>${escapeXml(headers['etag']!)}</ETag></Part>`
      }
    }
    try {
      // Wait for all parts before aborting, or a late part could be orphaned.
      await Promise.all(
        Array.from({ length: PARALLEL_PARTS }, () => sendParts().catch((error) => failures.push(error))),
      )
      if (failures.length > 0) throw failures[0]
      const list = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`)
      const headers = { 'content-type': 'application/xml', ...condition }
      const completeResponse = await this.#requests.send({
        ...target,
        method: 'POST',
        query: { uploadId },
        headers,
        body: list,
      })
      if (!completeResponse.body.includes('</CompleteMultipartUploadResult>')) {
        throw new ObjectStoreError('unavailable', `${target.description} failed: the server did not confirm the upload`)
      }
    } catch (error) {
      await this.#requests.send({ ...target, method: 'DELETE', query: { uploadId } }).catch(() => {})
      throw error
    }
  }

  #read({ description }: Target, body: Buffer | ObjectSource, range: ByteRange): Promise<Buffer> {
    return this.#requests.deadlines.run(description, () => readRange(body, range))
  }

  #target(operation: string, key: string): Target {
    checkObjectKey(key)
    return { description: `${operation} of ${this.url}/${key}`, key: this.#prefix + key }
  }
}
