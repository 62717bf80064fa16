import { canonicalIpAddress, type Logger } from '@ottla/base'
import { type ConfigResolver, parseConnectionOverrides } from '@ottla/metadata'

/** Kafka's default for `max.connections`. */
const UNSET = 2 ** 31 - 1

export interface ConnectionQuota {
  maxConnections(): number
  maxConnectionsPerIp(ip: string): number
}

/** The connections of the other listeners. */
export interface OtherConnections {
  readonly count: () => number
  readonly from: (ip: string) => number
}

/**
 * Returns a listener's connection limits, which are dynamic and therefore read on every call. `max.connections` and the
 * per-IP limits span all listeners. A dedicated inter-broker listener is exempt from `max.connections`, so that clients
 * cannot lock out brokers.
 */
export function connectionQuota(
  configs: Pick<ConfigResolver, 'brokerValue'>,
  listener: string,
  others: OtherConnections,
  isInterBrokerOnly: boolean,
  defaultLimit: number,
  logger: Pick<Logger, 'log'>,
): ConnectionQuota {
  const number = (name: string): number => Number(configs.brokerValue(name))
  const listenerLimitKey = `listener.name.${listener.toLowerCase()}.max.connections`
  let overridesText = ''
  let overrides: ReadonlyMap<string, number> = new Map()
  return {
    maxConnections: () => {
      if (number('max.connections') === UNSET && number(listenerLimitKey) === UNSET) return defaultLimit
      const available = isInterBrokerOnly ? Infinity : number('max.connections') - others.count()
      return Math.min(available, number(listenerLimitKey))
    },
    maxConnectionsPerIp: (ip) => {
      const text = configs.brokerValue('max.connections.per.ip.overrides') ?? ''
      if (text !== overridesText) {
        overridesText = text
        // An Apache Kafka node may have stored a host name.
        overrides = parseConnectionOverrides(text, ({ message }) =>
          logger.log('error', 'ignoring a connection limit', { listener, error: message }),
        )
      }
      return (overrides.get(canonicalIpAddress(ip) ?? ip) ?? number('max.connections.per.ip')) - others.from(ip)
    },
  }
}
