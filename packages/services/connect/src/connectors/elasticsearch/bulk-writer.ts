/** Sends bulk requests, and resolves the conflicts that arise when offsets are reused. */
import { isDeepStrictEqual } from 'node:util'
import { parseJson } from '@ottla/base'
import { type HttpResponse } from '@ottla/http-client'
import * as v from 'valibot'
import type { SinkContext, SinkRecord } from '../../connector.ts'
import { DataError, RetriableError } from '../../errors.ts'
import { digestOf } from '../../fingerprint.ts'
import { classifyError, requireSuccess, type SearchClient, type ServerError } from './client.ts'
import { formatBulkLines, type Operation } from './document.ts'

const HTTP_CONFLICT = 409
const HTTP_TOO_LARGE = 413

const Failure = v.object({ type: v.string(), reason: v.nullish(v.string()) })
const StoredDocument = v.object({ _source: v.optional(v.unknown()), error: v.optional(Failure) })
const MultiGetResponse = v.object({ docs: v.array(StoredDocument) })
const BulkResponse = v.object({
  items: v.array(
    v.record(v.string(), v.object({ _index: v.string(), status: v.number(), error: v.optional(Failure) })),
  ),
})

interface ItemResult {
  readonly _index: string
  readonly status: number
  readonly error: ServerError | undefined
}

interface Conflict {
  readonly operation: Operation
  /** The concrete index, even if the operation names an alias. */
  readonly index: string
  readonly reason: string
}

interface BulkContext extends Pick<SinkContext<never>, 'confirmOwnership' | 'reject'> {
  readonly maxBytes: number
  readonly onMalformed: (record: SinkRecord, error: ServerError) => Promise<void>
}

class TooLargeError extends DataError {}

export class BulkWriter {
  readonly #client: SearchClient
  readonly #context: BulkContext
  #maxBytes: number

  constructor(client: SearchClient, context: BulkContext) {
    this.#client = client
    this.#context = context
    this.#maxBytes = context.maxBytes
  }

  /** Rejects with a RetriableError if the operations should be sent again. */
  async write(operations: readonly Operation[]): Promise<void> {
    const sizes = operations.map((operation) => Buffer.byteLength(formatBulkLines(operation)))
    for (let start = 0; start < operations.length;) {
      let end = start + 1
      let bytes = sizes[start]!
      while (end < operations.length && bytes + sizes[end]! <= this.#maxBytes) bytes += sizes[end++]!
      try {
        await this.#writeBulk(operations.slice(start, end))
      } catch (error) {
        if (!(error instanceof TooLargeError)) throw error
        if (end - start > 1) {
          this.#maxBytes = bytes / 2
          continue
        }
        await this.#context.reject(operations[start]!.record, error)
      }
      start = end
    }
  }

  async #writeBulk(operations: readonly Operation[]): Promise<void> {
    const conflicts = await this.#send(operations)
    const taken = conflicts.filter(({ operation }) => operation.action === 'create')
    const outranked = conflicts.filter(({ operation }) => operation.version?.version_type === 'external_gte')
    const [remaining] = await this.#send([...(await this.#relocate(taken)), ...(await this.#override(outranked))])
    if (remaining !== undefined) {
      throw new RetriableError(`another client modified a document concurrently: ${remaining.reason}`)
    }
  }

  /** An id from an offset is taken after a replay, or by a record of another log. That document must be kept. */
  async #relocate(conflicts: readonly Conflict[]): Promise<Operation[]> {
    if (conflicts.length === 0) return []
    let docs = await this.#read(conflicts.map(({ operation }) => operation.target))
    // An alias of several indices cannot be read by id. It is tried first, because it may carry routing or permissions.
    if (docs.some(({ error }) => error !== undefined)) {
      docs = await this.#read(conflicts.map(({ operation, index }) => ({ ...operation.target, _index: index })))
    }
    return conflicts.flatMap(({ operation }, index) => {
      const { target, source } = operation
      const { _source: stored, error } = docs[index]!
      if (error !== undefined) throw new RetriableError(`cannot read an existing document: ${error.reason}`)
      if (isDeepStrictEqual(stored, parseJson(source!))) return []
      return { ...operation, action: 'index', target: { ...target, _id: `${target._id}+${digestOf([source])}` } }
    })
  }

  async #read(targets: readonly Operation['target'][]): Promise<v.InferInput<typeof StoredDocument>[]> {
    return await this.#client.request('POST', '/_mget', JSON.stringify({ docs: targets }), (response) => {
      const { docs } = requireSuccess(response, 'read existing documents').json(MultiGetResponse)
      if (docs.length !== targets.length) {
        throw response.invalid('the Elasticsearch response does not contain one result per document')
      }
      return docs
    })
  }

  /**
   * Offsets as versions fence delayed requests and replaced tasks. But a higher version can also come from another log,
   * or from the key's previous partition. The partition's owner therefore overrides it. After a mere replay, that is
   * harmless, because the newer record follows.
   */
  async #override(conflicts: readonly Conflict[]): Promise<Operation[]> {
    if (conflicts.length > 0) await this.#context.confirmOwnership?.()
    return conflicts.map(({ operation, reason }) => {
      // Only the message has the version of a deleted document. It begins with the id, which is untrusted.
      const version = Number(/.*current version \[(\d+)\]/s.exec(reason)?.[1])
      if (!Number.isSafeInteger(version)) throw new Error(`a version conflict cannot be resolved: ${reason}`)
      return { ...operation, version: { version, version_type: 'external_gte' } }
    })
  }

  /** Resolves to the conflicts that no later operation on the same document has superseded, in order. */
  async #send(operations: readonly Operation[]): Promise<Conflict[]> {
    if (operations.length === 0) return []
    const body = operations.map(formatBulkLines).join('')
    const results = await this.#client.request('POST', '/_bulk', body, (response) => resultsOf(operations, response))
    for (const [index, result] of results.entries()) checkResult(operations[index]!, result)
    const conflicts = new Map<string, Conflict[]>()
    for (const [position, { _index: index, status, error }] of results.entries()) {
      const operation = operations[position]!
      const key = `${operation.target._index}/${operation.target._id}`
      if (error === undefined) conflicts.delete(key)
      else if (status !== HTTP_CONFLICT) await this.#context.onMalformed(operation.record, error)
      else if (conflicts.has(key)) conflicts.get(key)!.push({ operation, index, reason: error.reason })
      else conflicts.set(key, [{ operation, index, reason: error.reason }])
    }
    return [...conflicts.values()].flat()
  }
}

/** Only its own result confirms an operation. */
function resultsOf(operations: readonly Operation[], response: HttpResponse): ItemResult[] {
  if (response.status === HTTP_TOO_LARGE) {
    throw new TooLargeError(`the document exceeds the request size limit of ${response.host} (http.max_content_length)`)
  }
  const { items } = requireSuccess(response, 'write documents').json(BulkResponse)
  const results = items.flatMap((item) => Object.values(item))
  if (results.length !== operations.length) {
    throw response.invalid(`the bulk response contains ${results.length} results for ${operations.length} operations`)
  }
  return results.map(({ error, ...result }) => ({
    ...result,
    error: error && { ...error, reason: error.reason ?? '' },
  }))
}

/** Throws unless the result is a success, an expected conflict or a malformed document. */
function checkResult({ action, version, target }: Operation, { status, error }: ItemResult): void {
  if (status === 429 || status >= 500) {
    throw new RetriableError(`Elasticsearch is overloaded: ${error?.reason ?? status}`)
  }
  if (error === undefined) {
    if (status < 300 || (status === 404 && action === 'delete')) return
    throw new RetriableError(`index ${target._index} did not confirm a write (status ${status})`)
  }
  if (status === HTTP_CONFLICT && (action === 'create' || version !== null)) return
  const kind = classifyError(error)
  if (kind === 'record') return
  throw new (kind === 'transient' ? RetriableError : Error)(
    `index ${target._index} is rejecting writes: ${error.type}: ${error.reason}`,
  )
}
