/** For calls with several topics, partitions or groups. Some of them may fail while the others succeed. */
import { ErrorCode } from '@ottla/protocol'
import { brokerError, KafkaError, type KafkaErrorDetails } from '../errors.ts'

export type OneOrMany<T> = T | readonly T[]

export function toArray<T>(values: OneOrMany<T>): readonly T[] {
  return Array.isArray(values) ? (values as readonly T[]) : [values as T]
}

/** The options of every admin call. */
export interface AdminCallOptions {
  /** The maximum time for the call with all its retries, in ms. Default: `callTimeoutMs` of the client. */
  readonly totalTimeoutMs?: number
  readonly signal?: AbortSignal
}

/**
 * At least one item of a call has failed. `code`, `topic` and so on describe the first failure. The changes of the
 * other items are not undone.
 */
export class PartialError<T = unknown> extends KafkaError {
  /** The results of the items that succeeded. */
  readonly succeeded: readonly T[]
  /** The errors of the failed items. The key is a topic name, a group id or `topic-partition`. */
  readonly failed: ReadonlyMap<string, KafkaError>

  constructor(succeeded: readonly T[], failed: ReadonlyMap<string, KafkaError>) {
    const first = failed.values().next().value!
    const more = failed.size - 1
    const rest =
      more === 0 ? '' : ` ${more} more failed: ${[...failed.keys()].slice(1, MAX_NAMES_IN_MESSAGE + 1).join(', ')}`
    const others = `${rest}${more > MAX_NAMES_IN_MESSAGE ? ', ...' : rest === '' ? '' : '.'}`
    super(first.code, `${first.message}${others}`, {
      reason: `${first.reason}${others}`,
      errorCode: first.errorCode,
      retriable: first.retriable,
      request: first.request ?? undefined,
      address: first.address ?? undefined,
      topic: first.topic ?? undefined,
      partition: first.partition ?? undefined,
      cause: first,
    })
    this.succeeded = succeeded
    this.failed = failed
  }
}

const MAX_NAMES_IN_MESSAGE = 5

/**
 * Returns both the results and the errors of a call that can throw PartialError:
 *
 *     const { succeeded, failed } = await partial(admin.groups.describe(['billing', 'missing']))
 *
 * An error of the whole call is still thrown.
 */
export async function partial<T>(
  call: Promise<readonly T[]>,
): Promise<{ readonly succeeded: readonly T[]; readonly failed: ReadonlyMap<string, KafkaError> }> {
  try {
    return { succeeded: await call, failed: new Map() }
  } catch (error) {
    if (!(error instanceof PartialError)) throw error
    return error as PartialError<T>
  }
}

export class Outcomes<T> {
  readonly #succeeded: T[] = []
  readonly #failed = new Map<string, KafkaError>()

  add(value: T): void {
    this.#succeeded.push(value)
  }

  fail(item: string, error: KafkaError): void {
    this.#failed.set(item, error)
  }

  /** Adds the response for one item. Calls `value` only if the response has no error. */
  take(
    item: string,
    response: { readonly errorCode: number; readonly errorMessage?: string | null },
    details: Omit<KafkaErrorDetails, 'errorCode' | 'retriable'>,
    value: () => T,
  ): void {
    if (response.errorCode === ErrorCode.NONE) this.add(value())
    else this.fail(item, brokerError(response.errorCode, response.errorMessage ?? null, details))
  }

  /** Returns all values. Throws PartialError if an item has failed. */
  settle(): T[] {
    if (this.#failed.size > 0) throw new PartialError(this.#succeeded, this.#failed)
    return this.#succeeded
  }
}

/** An `errorOf` for responses without a top-level error. NOT_CONTROLLER on any item triggers controller rediscovery. */
export function findNotControllerError(items: readonly { readonly errorCode: number }[]): number {
  const moved = items.some(({ errorCode }) => errorCode === ErrorCode.NOT_CONTROLLER)
  return moved ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE
}
