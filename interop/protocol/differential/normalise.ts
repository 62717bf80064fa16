// Replaces values that may differ between two correct servers: ids, ports, directories, times. Everything else must be
// equal.
import { type Plain, textOf } from './message.ts'
import { viewOf } from './records-view.ts'

/** The ids that a server generated, with a name for each. */
export class Names {
  readonly #known = new Map<string, string>()
  /** The port and directory of this server, with a name for each. */
  readonly places: readonly (readonly [text: string, name: string])[]

  constructor(places: readonly (readonly [text: string, name: string])[]) {
    this.places = places
  }

  learn(id: string, name: string): void {
    this.#known.set(id, `<${name}>`)
  }

  of(id: string): string | undefined {
    return this.#known.get(id)
  }

  get known(): ReadonlyMap<string, string> {
    return this.#known
  }
}

const ZERO_UUID = 'AAAAAAAAAAAAAAAAAAAAAA'
/** The random end of a member id. The part before it is the client id or the group instance id. */
const RANDOM = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g

/** The allowed range of timestamps, which depends on the clock. */
const WINDOW = /should be within \[-?\d+, -?\d+\]/g

/** Fields of which only the sign is compared. */
const SIGN_ONLY = new Set([
  'sessionId',
  'logAppendTimeMs',
  'producerId',
  'brokerEpoch',
  'expiryTimestampMs',
  'finalizedFeaturesEpoch',
  'transactionStartTimeMs',
])
/** Fields that depend on the server's own address, directories and disk. */
const OWN = new Set(['clusterId', 'port', 'totalBytes', 'usableBytes', 'logDir'])

/**
 * Replaces values that may differ by names. Sorts lists unless `ordered` is set, because Kafka's order is often that of
 * a hash map.
 */
export function normalise(value: Plain, names: Names, ordered: boolean, field: string = ''): Plain {
  if (Array.isArray(value)) {
    const all = value.map((item) => normalise(item, names, ordered, field))
    if (!ordered && field === 'partitions' && all.every((item) => typeof item === 'number')) {
      return all.toSorted((a, b) => a - b)
    }
    return !ordered && all.every((item) => typeof item === 'object' && item !== null) ? sorted(all) : all
  }
  if (typeof value === 'object' && value !== null) {
    const isInternal = textOf(value['name']).startsWith('__') && 'partitions' in value
    return Object.fromEntries(
      Object.entries(isInternal ? { ...value, partitions: withoutSizes(value) } : value).map(([name, inner]) => [
        name,
        normalise(inner, names, ordered, name),
      ]),
    )
  }
  return normaliseScalar(value, names, field)
}

function normaliseScalar(value: Plain, names: Names, field: string): Plain {
  if (OWN.has(field)) return value === null || value === -1 ? value : `<${field}>`
  if (typeof value === 'number') return SIGN_ONLY.has(field) && value > 0 ? '<positive>' : value
  if (typeof value !== 'string') return value
  if (field === 'records') return viewOf(value)
  if (field === 'topicId') return names.of(value) ?? (value === ZERO_UUID ? value : '<uuid>')
  return text(value, names)
}

/** DescribeLogDirs: the size of a coordinator's partition depends on the time. */
function withoutSizes({ partitions }: { [name: string]: Plain }): Plain {
  if (!Array.isArray(partitions)) return partitions ?? null
  return partitions.map((one) =>
    typeof one === 'object' && one !== null && 'partitionSize' in one ? { ...one, partitionSize: '<size>' } : one,
  )
}

function text(value: string, names: Names): string {
  const known = names.of(value)
  if (known !== undefined) return known
  let out = value.replaceAll(RANDOM, '<random>').replaceAll(WINDOW, 'should be within <window>')
  for (const [place, name] of names.places) out = out.replaceAll(place, `<${name}>`)
  for (const [id, name] of names.known) {
    if (out.includes(id)) out = out.replaceAll(id, name)
  }
  return out
}

function sorted(items: Plain[]): Plain[] {
  return items
    .map((item) => [JSON.stringify(item), item] as const)
    .sort((a, b) => (a[0] < b[0] ? -1 : a[0] > b[0] ? 1 : 0))
    .map(([, item]) => item)
}
