/** Maps MQTT topics to Kafka topics. */
import { DEFAULT_CONTROL_RESOURCES } from '@ottla/base/system-topics'
import { requireUserTopic } from '../control-resources.ts'
import { GatewayError } from '../errors.ts'
import { MqttError, ReasonCode } from './errors.ts'

const KAFKA_TOPIC_PATTERN = /^(?!\.\.?$)[\w.-]{1,249}$/

export class Routes {
  readonly #routes: readonly { readonly filter: readonly string[]; readonly topic: string }[]

  /** Each route is `FILTER=TOPIC`. Throws GatewayError for a wrong one. */
  constructor(routes: readonly string[]) {
    this.#routes = routes.map((route) => {
      const at = route.lastIndexOf('=')
      const filter = route.slice(0, at).split('/')
      const topic = route.slice(at + 1)
      const isLevel = (level: string, index: number): boolean =>
        level === '+' || (level === '#' && index === filter.length - 1) || !/[+#]/.test(level)
      if (at > 0 && filter.every(isLevel) && KAFKA_TOPIC_PATTERN.test(topic)) {
        return { filter, topic: requireUserTopic(topic, DEFAULT_CONTROL_RESOURCES) }
      }
      throw new GatewayError(400, `invalid route "${route}": use MQTT_FILTER=TOPIC, such as rooms/+/heat=heat`)
    })
  }

  /** The first matching route wins. Without routes, the first level names the Kafka topic. Throws if there is none. */
  topicOf(name: string): string {
    // U+FFFD indicates invalid UTF-8.
    if (name === '' || /[+#\uFFFD]/.test(name) || name.includes('\0')) {
      throw new MqttError(ReasonCode.badTopic, 'An MQTT topic must be non-empty UTF-8 without + or #')
    }
    const levels = name.split('/')
    if (this.#routes.length === 0) {
      if (KAFKA_TOPIC_PATTERN.test(levels[0]!)) return levels[0]!
      throw new MqttError(
        ReasonCode.badTopic,
        'The first topic level must name a Kafka topic, unless the gateway has a route',
      )
    }
    const route = this.#routes.find(({ filter }) => matches(filter, levels))
    if (route === undefined) throw new MqttError(ReasonCode.badTopic, 'No gateway route matches this topic')
    return route.topic
  }
}

function matches(filter: readonly string[], levels: readonly string[]): boolean {
  // In MQTT, wildcards do not match names such as `$SYS`.
  if (levels[0]!.startsWith('$') && filter[0] !== levels[0]) return false
  for (const [index, requested] of filter.entries()) {
    if (requested === '#') return true
    if (index >= levels.length || (requested !== '+' && requested !== levels[index])) return false
  }
  return filter.length === levels.length
}
