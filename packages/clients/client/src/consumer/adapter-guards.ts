/**
 * Keeps a group consumer away from adapters that read ahead, because requesting a record marks the previous one as
 * processed. The guards use only protocols, which no bundler can rename, and a `for await` loop cannot trigger them.
 */
import { KafkaError } from '../errors.ts'

type Iterator<R> = AsyncIterableIterator<R, undefined>

function adapterError(): KafkaError {
  return new KafkaError(
    'INVALID_ARGUMENT',
    'cannot convert a group consumer to a stream or an observable: they read ahead, so unprocessed records would be committed. ' +
      'Use `consumer.stream()`, or `Readable.fromWeb(consumer.stream(), { objectMode: true })`, and call `record.acknowledge()` in the sink',
  )
}

/**
 * Claims the protocols that adapters prefer to async iteration: the observable interop of RxJS and similar libraries,
 * and `pipe` with `on`, by which `pipeline` and `Duplex.from` recognize a stream.
 */
export function refuseInterop(consumer: object): void {
  // A polyfill may have defined the symbol since this module was loaded.
  const { observable = '@@observable' } = Symbol as { readonly observable?: symbol }
  const value = (): never => {
    throw adapterError()
  }
  for (const key of [observable, '@@observable', 'pipe', 'on']) {
    Object.defineProperty(consumer, key, { value, writable: true, configurable: true })
  }
}

/**
 * Refuses the two adapters that have no protocol of their own. The language fixes how `for await` starts: it looks up
 * `next` and calls it at once, and reads `done` of the result before `value`.
 *
 * - `ReadableStream.from` looks up `next`, and calls it later.
 * - `Readable.from` tests for the iterator method before it calls it (`wasProbed`), and then reads `value` first.
 */
export function refuseAdapters<R>(
  iterator: Iterator<R>,
  wasProbed: boolean,
  fail: (error: Error) => never,
): Iterator<R> {
  let state: 'new' | 'deferred' | 'started' = 'new'
  const refuse = (): never => {
    void iterator.return!()
    return fail(adapterError())
  }
  const start = async (): Promise<IteratorResult<R, undefined>> => {
    if (state === 'deferred') refuse()
    state = 'started'
    const result = await iterator.next()
    if (!wasProbed || result.done === true) return result
    let hasReadDone = false
    return {
      get done(): false {
        hasReadDone = true
        return false
      },
      get value(): R {
        return hasReadDone ? result.value : refuse()
      },
    }
  }
  const next = (): Promise<IteratorResult<R, undefined>> => (state === 'started' ? iterator.next() : start())
  const markDeferred = (): void => {
    if (state === 'new') state = 'deferred'
  }
  return {
    [Symbol.asyncIterator]() {
      return this
    },
    get next() {
      if (state === 'new') void Promise.resolve().then(markDeferred)
      return next
    },
    return: () => iterator.return!(),
  }
}
