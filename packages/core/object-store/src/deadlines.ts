import { type ByteRange, type ObjectSource, ObjectStoreError } from '@ottla/base'

/** Aborts a store's calls on timeout or close. */
export class Deadlines {
  readonly #timeoutMs: number
  readonly #abortCallbacks = new Set<(reason: string) => void>()
  #isClosed = false

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /** Rejects at the deadline even if `work` ignores the signal. `description` prefixes the error message. */
  run<T>(description: string, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const failure = (reason: string): Error => new ObjectStoreError('unavailable', `${description} failed: ${reason}`)
    if (this.#isClosed) return Promise.reject(failure('the object store is closed'))
    const controller = new AbortController()
    return new Promise<T>((resolve, reject) => {
      const cleanUp = (): void => {
        clearTimeout(timer)
        this.#abortCallbacks.delete(abort)
      }
      const abort = (reason: string): void => {
        const error = failure(reason)
        cleanUp()
        reject(error)
        controller.abort(error)
      }
      const timer = setTimeout(abort, this.#timeoutMs, `no complete response within ${this.#timeoutMs} ms`)
      this.#abortCallbacks.add(abort)
      work(controller.signal).finally(cleanUp).then(resolve, reject)
    })
  }

  close(): void {
    this.#isClosed = true
    for (const abort of this.#abortCallbacks) abort('the object store is closed')
  }
}

export const sizeOf = (body: Buffer | ObjectSource): number => ('read' in body ? body.size : body.length)

/** A failure to read the source is not a store failure, so it is not retriable. */
export async function readRange(body: Buffer | ObjectSource, range: ByteRange): Promise<Buffer> {
  if (!('read' in body)) return body.subarray(range.position, range.position + range.length)
  if (range.length === 0) return Buffer.alloc(0)
  const bytes = await body.read(range).catch((cause: Error) => {
    if (cause instanceof ObjectStoreError) throw cause
    throw new ObjectStoreError('refused', `failed to read the data to upload: ${cause.message}`, { cause })
  })
  if (bytes.length === range.length) return bytes
  throw new ObjectStoreError(
    'short',
    `the upload source returned ${bytes.length} bytes, but ${range.length} were expected`,
  )
}
