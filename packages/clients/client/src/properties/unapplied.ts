/** Classifies the client properties that do not configure the connection. */
import { invalidArgument } from './reader.ts'
import { REGISTRY_PROPERTY } from './registry.ts'

/** Customary and tuning properties that can be ignored without affecting security, durability or results. */
const HARMLESS_PROPERTIES = [
  /^(config\.providers(\..*)?|(key|value)\.(de)?serializer)$/,
  /^(client\.dns\.lookup|(send|receive)\.buffer\.bytes|(reconnect|retry)\.backoff(\.max)?\.ms)$/,
  /^socket\.(keepalive\.enable|nagle\.disable|(send|receive)\.buffer\.bytes|connection\.setup\.timeout\.max\.ms)$/,
  /^(session\.timeout\.ms|heartbeat\.interval\.ms|metadata\.(max\.idle\.ms|recovery\..*)|topic\.metadata\..*)$/,
  /^(metrics\..*|enable\.metrics\.push|statistics\.interval\.ms|log\.connection\.close|log_level)$/,
  /^(api\.version\..*|broker\.version\.fallback)$/,
  /^sasl\.login\.(refresh\..*|retry\.backoff(\.max)?\.ms|connect\.timeout\.ms)$/,
  /^sasl\.oauthbearer\.(sub|scope)\.claim\.name$/,
  REGISTRY_PROPERTY,
]

/** Properties of producers, consumers and serializers, whose options each command or application sets itself. */
const NOT_APPLIED_PROPERTIES = [
  /^(acks|enable\.idempotence|(message\.send\.max\.)?retries|(delivery|message|transaction)\.timeout\.ms)$/,
  /^(linger\.ms|batch\.(size|num\.messages)|buffer\.memory|queue\.buffering\..*|compression\..*)$/,
  /^(max\.(request\.size|block\.ms|in\.flight(\.requests\.per\.connection)?)|(receive\.)?message\.max\.bytes)$/,
  /^(partitioner(\..*)?|transactional\.id|allow\.auto\.create\.topics|client\.rack|metric\.reporters|debug)$/,
  /^(fetch\..*|queued\..*|max\.partition\.fetch\.bytes|max\.poll\.(records|interval\.ms)|check\.crcs)$/,
  /^(group\.(instance\.id|protocol|remote\.assignor)|partition\.assignment\.strategy|share\..*)$/,
  /^(isolation\.level|exclude\.internal\.topics|enable\.partition\.eof|broker\.address\.(family|ttl))$/,
  /^(specific\.avro\.reader|use\.latest\.version|normalize\.schemas|(key|value)\.subject\.name\.strategy)$/,
  /^(group\.id|auto\..*|enable\.auto.*|application\.id|replication\.factor)$/,
]

/** Returns a warning about the known properties that are not applied, or null. Throws for any other property. */
export function checkUnapplied(properties: ReadonlyMap<string, string>): string | null {
  const matches = (patterns: readonly RegExp[], name: string): boolean => patterns.some((pattern) => pattern.test(name))
  // Producers already wait for all in-sync replicas by default.
  const isDefault = (name: string): boolean => name === 'acks' && /^(all|-1)$/.test(properties.get(name)!.trim())
  const names = [...properties.keys()].filter((name) => !matches(HARMLESS_PROPERTIES, name) && !isDefault(name))
  const unknown = names.filter((name) => !matches(NOT_APPLIED_PROPERTIES, name))
  if (unknown.length > 0) {
    // A secret that has slipped onto a line of its own is parsed as a name.
    const shown = unknown.map((name) => (/^[a-z]+([._-][a-z]+)*$/.test(name) ? name : '(a malformed line)'))
    throw invalidArgument(`unknown client property ${shown.join(', ')}. Remove it, or check its spelling`)
  }
  const set = names.filter((name) => properties.get(name)!.trim() !== '')
  return set.length === 0 ? null : `these client properties are not applied: ${set.join(', ')}`
}
