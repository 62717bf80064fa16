import type { Awaitable } from '@ottla/base'
import type { RequestType } from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

interface ForwardingOptions<Q, S> {
  readonly changesMetadata: boolean
  /** The response if this broker itself rejects the request. */
  readonly refusal?: (call: Call, request: Q) => Awaitable<S | null>
}

/**
 * Creates a handler that forwards requests to the active controller. With `changesMetadata`, the response is delayed
 * until the change is visible on this broker.
 */
export function forwardingHandler<Q extends object, S extends object>(
  type: RequestType<Q, S>,
  { changesMetadata, refusal }: ForwardingOptions<Q, S>,
): AnyHandler {
  const handle = async (request: Q, call: Call): Promise<S> => {
    const { broker } = call
    let refused = refusal?.(call, request) ?? null
    if (refused instanceof Promise) refused = await refused
    if (refused !== null) return refused
    const response = await broker.controller.forward(type, request, call)
    if (changesMetadata) await broker.metadata.caughtUp()
    return response
  }
  return handler<Q, S>({ request: type, response: type.response, handle })
}
