/** The types of `@ottla/dispatch` for handlers of a broker. Their calls contain the broker. */
import * as dispatch from '@ottla/dispatch'
import type { Broker } from './broker.ts'

/** Everything that a broker gives to its handlers. */
export interface BrokerServices {
  readonly broker: Broker
}

export type Call = dispatch.Call<BrokerServices>
export type AnyHandler = dispatch.AnyHandler<BrokerServices>
export type { HandlerResult } from '@ottla/dispatch'

/** Every handler file ends in one call of this function. It checks the types of the handler. */
export function handler<Q, S extends object>(entry: dispatch.Handler<Q, S, BrokerServices>): AnyHandler {
  return dispatch.handler(entry)
}

/**
 * For `handle`: the request waits until the logs of its topics are open. `topicsOf` returns their names or ids, or null
 * for all topics. Requests without this get a retriable error meanwhile. Produce has its own stage, because its
 * records are in borrowed memory.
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
