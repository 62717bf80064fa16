/** The handler types of `@ottla/dispatch`, specialized for a broker. */
import * as dispatch from '@ottla/dispatch'
import type { Broker } from './broker.ts'

export interface BrokerServices {
  readonly broker: Broker
}

export type Call = dispatch.Call<BrokerServices>
export type AnyHandler = dispatch.AnyHandler<BrokerServices>
export type { HandlerResult } from '@ottla/dispatch'

/** Type-checks a handler and erases its message types for the handler table. */
export function handler<Q, S extends object>(entry: dispatch.Handler<Q, S, BrokerServices>): AnyHandler {
  return dispatch.handler(entry)
}

/**
 * Wraps `handle` to wait until the logs of the request's topics are open. Unwrapped handlers return a retriable error
 * meanwhile. `topicsOf` returns null for all topics. Produce has its own stage, because its records are in borrowed
 * memory.
 */
export function withOpenLogs<Q, S>(
  topicsOf: (request: Q) => readonly { readonly name: string; readonly topicId?: string }[] | null,
  handle: (request: Q, call: Call) => dispatch.HandlerResult<S>,
): (request: Q, call: Call) => dispatch.HandlerResult<S> {
  return (request, call) => {
    const { replicas, metadata } = call.broker
    if (replicas.waiting.isEmpty) return handle(request, call)
    const ids = topicsOf(request)?.flatMap(
      ({ name, topicId }) => metadata.image.topics.topic(name)?.id ?? topicId ?? [],
    )
    const opened = ids === undefined ? replicas.waiting.openAll() : replicas.waiting.openTopics(ids)
    return opened.then(() => handle(request, call))
  }
}
