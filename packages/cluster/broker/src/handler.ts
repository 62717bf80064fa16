/** The types of `@ottla/dispatch` for handlers of a broker. Their calls contain the broker. */
import * as dispatch from '@ottla/dispatch'
import type { Broker } from './broker.ts'

/** Everything that a broker gives to its handlers. */
export interface BrokerServices {
  readonly broker: Broker
}

export type Call = dispatch.Call<BrokerServices>
export type AnyHandler = dispatch.AnyHandler<BrokerServices>
export type { Answered } from '@ottla/dispatch'

/** Every handler file ends in one call of this function. It checks the types of the handler. */
export function handler<Q, S extends object>(entry: dispatch.Handler<Q, S, BrokerServices>): AnyHandler {
  return dispatch.handler(entry)
}
