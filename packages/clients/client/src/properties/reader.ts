import { KafkaError } from '../errors.ts'

/** Maps librdkafka's names and legacy names to the current names in Java. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['metadata.broker.list', 'bootstrap.servers'],
  ['brokers', 'bootstrap.servers'],
  ['request.required.acks', 'acks'],
  ['sasl.mechanisms', 'sasl.mechanism'],
  ['sasl.oauthbearer.client.id', 'sasl.oauthbearer.client.credentials.client.id'],
  ['sasl.oauthbearer.client.secret', 'sasl.oauthbearer.client.credentials.client.secret'],
  ['ssl.ca.location', 'ssl.truststore.location'],
  ['ssl.ca.pem', 'ssl.truststore.certificates'],
  ['ssl.certificate.location', 'ssl.keystore.location'],
  ['ssl.certificate.pem', 'ssl.keystore.certificate.chain'],
  ['ssl.key.pem', 'ssl.keystore.key'],
])
const MAX_TIMER_MS = 2 ** 31 - 1

/** Hands out each property once, so that the unused ones can be reported. */
export class PropertyReader {
  readonly #remaining: Map<string, string>

  constructor(properties: Iterable<readonly [string, string]>) {
    this.#remaining = new Map(Array.from(properties, ([name, value]) => [ALIASES.get(name) ?? name, value]))
  }

  get remaining(): ReadonlyMap<string, string> {
    return this.#remaining
  }

  /** Trims the value, as Java does. An empty value counts as unset. */
  take(name: string): string | undefined {
    return this.takeVerbatim(name)?.trim() || undefined
  }

  takeVerbatim(name: string): string | undefined {
    const value = this.#remaining.get(name)
    this.#remaining.delete(name)
    return value
  }

  takeMs(name: string): number | undefined {
    const value = this.take(name)
    if (value === undefined) return undefined
    if (!/^\d+$/.test(value)) throw invalidArgument(`${name} must be a number of milliseconds`)
    return Math.min(Number(value), MAX_TIMER_MS)
  }

  /** Takes all properties with the prefix, and returns them without it. */
  takeWithPrefix(prefix: string): [string, string][] {
    const names = [...this.#remaining.keys()].filter((name) => name.startsWith(prefix))
    return names.map((name) => [name.slice(prefix.length), this.takeVerbatim(name)!])
  }
}

export function invalidArgument(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}

/** Sets a property, and removes its aliases, which could otherwise take precedence. */
export function overrideProperty(properties: Map<string, string>, name: string, value: string): void {
  for (const other of properties.keys()) {
    if ((ALIASES.get(other) ?? other) === (ALIASES.get(name) ?? name)) properties.delete(other)
  }
  properties.set(name, value)
}
