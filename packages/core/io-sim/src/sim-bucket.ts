import {
  type ByteRange,
  type Clock,
  checkObjectKey,
  type ObjectSource,
  type ObjectStore,
  ObjectStoreError,
  type PutOptions,
  type Random,
  type StoredObject,
  sleep,
} from '@ottla/base'

export type BucketOperation = 'put' | 'get' | 'list' | 'delete'

/**
 * `fail`: the call has no effect. `lose-response`: it has its effect, and fails anyway. `hang`: it has no effect, and
 * fails at its deadline. `late`: it fails at its deadline, and has its effect after that.
 */
export type BucketFault = 'fail' | 'lose-response' | 'hang' | 'late'

const FAULTS: readonly BucketFault[] = ['fail', 'lose-response', 'hang', 'late']
const CALL_TIMEOUT_MS = 10_000

/** A bucket in memory, with delays and faults. It outlives the processes that `connect` to it. */
export class SimBucket {
  /** Tests may read, damage and remove objects here. */
  readonly objects: Map<string, Buffer> = new Map()
  /** How many calls of each kind have begun. */
  readonly calls: Record<BucketOperation, number> = { put: 0, get: 0, list: 0, delete: 0 }
  /** Decides the fault of each call. */
  fault: (operation: BucketOperation, key: string) => BucketFault | undefined = () => undefined
  /** The delay before a call has its effect, and again before its response. 0 needs no timer. */
  latencyMs: () => number = () => 0
  readonly url: string

  constructor(url = 'sim://bucket') {
    this.url = url
  }

  /** Injects random faults into the fraction `faultShare` of all calls, and random latency into every call. */
  misbehave(random: Random, faultShare: number, maxLatencyMs: number): void {
    this.fault = () => (random.float() < faultShare ? FAULTS[random.below(FAULTS.length)] : undefined)
    this.latencyMs = () => random.below(maxLatencyMs + 1)
  }

  heal(): void {
    this.fault = () => undefined
    this.latencyMs = () => 0
  }

  /** Creates the client of one process. Its pending calls never complete if the clock is killed. */
  connect(clock: Clock): ObjectStore {
    return new BucketClient(this, clock)
  }
}

class BucketClient implements ObjectStore {
  readonly url: string
  readonly #bucket: SimBucket
  readonly #clock: Clock
  #closed = false

  constructor(bucket: SimBucket, clock: Clock) {
    this.url = bucket.url
    this.#bucket = bucket
    this.#clock = clock
  }

  async put(key: string, body: Buffer | ObjectSource, options: PutOptions = {}): Promise<void> {
    checkObjectKey(key)
    const whole = 'read' in body && body.size > 0 ? await body.read({ position: 0, length: body.size }) : body
    const bytes = 'read' in whole ? Buffer.alloc(0) : Buffer.from(whole)
    const { objects } = this.#bucket
    const stored = await this.#call(
      'put',
      key,
      () => !(options.ifAbsent && objects.has(key)) && objects.set(key, bytes),
    )
    if (!stored) throw new ObjectStoreError('exists', `${this.url}/${key} already exists`)
  }

  async get(key: string, range?: ByteRange): Promise<Buffer> {
    checkObjectKey(key)
    const bytes = await this.#call('get', key, () => this.#bucket.objects.get(key))
    if (bytes === undefined) throw new ObjectStoreError('missing', `${this.url}/${key} does not exist`)
    if (range === undefined) return Buffer.from(bytes)
    const end = range.position + range.length
    if (end > bytes.length) throw new ObjectStoreError('short', `${this.url}/${key} ends before byte ${end}`)
    return Buffer.from(bytes.subarray(range.position, end))
  }

  async *list(prefix: string): AsyncIterable<StoredObject> {
    yield* await this.#call('list', prefix, () =>
      [...this.#bucket.objects]
        .filter(([key]) => key.startsWith(prefix))
        .map(([key, bytes]) => ({ key, size: bytes.length }))
        .sort((a, b) => (a.key < b.key ? -1 : 1)),
    )
  }

  async delete(key: string): Promise<void> {
    checkObjectKey(key)
    await this.#call('delete', key, () => this.#bucket.objects.delete(key))
  }

  close(): void {
    this.#closed = true
  }

  async #call<T>(operation: BucketOperation, key: string, effect: () => T): Promise<T> {
    const failure = (reason: string): Error =>
      new ObjectStoreError('unavailable', `${operation} of ${this.url}/${key} failed: ${reason}`)
    if (this.#closed) throw failure('the object store is closed')
    this.#bucket.calls[operation]++
    const fault = this.#bucket.fault(operation, key)
    await this.#delay()
    if (fault === 'fail') throw failure('simulated error of the server')
    if (fault === 'hang' || fault === 'late') {
      await sleep(this.#clock, CALL_TIMEOUT_MS)
      if (fault === 'late') this.#clock.schedule(1 + this.#bucket.latencyMs(), effect)
      throw failure(`no response within ${CALL_TIMEOUT_MS} ms`)
    }
    const result = effect()
    await this.#delay()
    if (fault === 'lose-response') throw failure('the connection was reset')
    return result
  }

  async #delay(): Promise<void> {
    const delayMs = this.#bucket.latencyMs()
    if (delayMs > 0) await sleep(this.#clock, delayMs)
  }
}
