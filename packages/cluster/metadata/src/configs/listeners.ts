import { ConfigError } from './definition.ts'

/** Security protocols by name, with their codes in records and requests. */
export const SECURITY_PROTOCOLS: ReadonlyMap<string, number> = new Map([
  ['PLAINTEXT', 0],
  ['SSL', 1],
  ['SASL_PLAINTEXT', 2],
  ['SASL_SSL', 3],
])

/** One entry of `listeners` or `advertised.listeners`. */
export interface ListenerConfig {
  /** In upper case, because names of listeners ignore case. */
  readonly name: string
  /** '' if the text names no host. IPv6 addresses have no brackets. */
  readonly host: string
  /** 0 means any free port. */
  readonly port: number
  readonly securityProtocol: string
}

export interface HostPort {
  readonly host: string
  readonly port: number
}

export interface QuorumVoter extends HostPort {
  readonly id: number
}

/** Parses `NAME://host:port,...` and finds the protocol of each name. Throws ConfigError. */
export function parseListeners(
  key: string,
  entries: readonly string[],
  protocols: ReadonlyMap<string, string>,
): ListenerConfig[] {
  return entries.map((entry) => {
    const match = /^([A-Za-z0-9_.-]+):\/\/(\[[0-9a-fA-F:.%]+\]|[^:/[\]]*):(-?\d+)$/.exec(entry.trim())
    if (match === null) {
      throw new ConfigError(`Invalid value ${entry} for configuration ${key}: expected NAME://host:port`)
    }
    const name = match[1]!.toUpperCase()
    const port = Number(match[3])
    if (port < 0 || port > 65535) throw ConfigError.invalid(key, entry, `${port} is not a valid port`)
    const securityProtocol = protocols.get(name)
    if (securityProtocol === undefined) {
      throw new ConfigError(
        `No security protocol defined for listener ${name}: add ${name}:PLAINTEXT (or another protocol) to listener.security.protocol.map`,
      )
    }
    return { name, host: match[2]!.replace(/^\[|\]$/g, ''), port, securityProtocol }
  })
}

/** Parses `listener.security.protocol.map`. Throws ConfigError. */
export function parseProtocolMap(text: string): Map<string, string> {
  const map = new Map<string, string>()
  for (const pair of text.split(',').filter((part) => part.trim() !== '')) {
    const at = pair.lastIndexOf(':')
    const name = pair.slice(0, at).trim().toUpperCase()
    const protocol = pair
      .slice(at + 1)
      .trim()
      .toUpperCase()
    if (at < 0 || name === '' || !SECURITY_PROTOCOLS.has(protocol)) {
      throw ConfigError.invalid('listener.security.protocol.map', text, `expected NAME:PROTOCOL, not "${pair.trim()}"`)
    }
    map.set(name, protocol)
  }
  return map
}

/** Parses `controller.quorum.voters`: `1@host:port,...`. Throws ConfigError. */
export function parseQuorumVoters(entries: readonly string[]): QuorumVoter[] {
  return entries.map((entry) => {
    const match = /^(\d+)@(.+)$/.exec(entry.trim())
    const address = match === null ? null : parseHostPort(match[2]!)
    if (match === null || address === null) {
      throw ConfigError.invalid(
        'controller.quorum.voters',
        entry,
        'Each entry should be in the form `{id}@{host}:{port}`.',
      )
    }
    return { id: Number(match[1]), ...address }
  })
}

/** Parses `controller.quorum.bootstrap.servers`: `host:port,...`. Throws ConfigError. */
export function parseBootstrapServers(entries: readonly string[]): HostPort[] {
  return entries.map((entry) => {
    const address = parseHostPort(entry.trim())
    if (address === null) {
      throw ConfigError.invalid('controller.quorum.bootstrap.servers', entry, 'expected host:port')
    }
    return address
  })
}

function parseHostPort(text: string): HostPort | null {
  const match = /^(\[[0-9a-fA-F:.%]+\]|[^:/[\]\s]+):(\d+)$/.exec(text)
  if (match === null) return null
  const port = Number(match[2])
  return port > 65535 ? null : { host: match[1]!.replace(/^\[|\]$/g, ''), port }
}
