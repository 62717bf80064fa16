/** Advice for operators whose clients use a feature that this server does not support yet. */
import { ApiKey } from '@ottla/protocol'
import type { NotServed } from './client-events.ts'

const CONSUMER_PROTOCOL_NOT_SERVED: NotServed = {
  feature: 'the new consumer group protocol',
  advice: 'This protocol is not available. Set group.protocol=classic in the consumer.',
}

const ADVICE_BY_API: ReadonlyMap<number, NotServed> = new Map([
  [ApiKey.ConsumerGroupHeartbeat, CONSUMER_PROTOCOL_NOT_SERVED],
])

/** For an API that has no handler on the listener. `name` is the API's name. */
export function adviceFor(apiKey: number, name: string): NotServed {
  const known = ADVICE_BY_API.get(apiKey)
  return known ?? { feature: name, advice: 'This request is not supported. The connection was closed.' }
}
