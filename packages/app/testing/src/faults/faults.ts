/** Request-level fault injection. */

import { assertOptions, type OptionRules, option } from '@ottla/base'
import { ApiKey, apiInfo, ErrorCode } from '@ottla/protocol'
import { type Duration, durationToMs } from '../duration.ts'

/** Kafka's name of an API, for example `'Produce'`. */
export type ApiName = keyof typeof ApiKey
/** Kafka's name of an error code, for example `'NOT_LEADER_OR_FOLLOWER'`. */
export type ErrorName = Exclude<keyof typeof ErrorCode, 'NONE'>

/** Selects the requests that a fault applies to. Inter-node requests are never affected. */
export interface FaultOptions {
  /** The number of requests. `Infinity` means all, until `cancel`. Default 1. */
  readonly times?: number
  /** Only requests that include this topic. The fault affects the whole request, including other topics. */
  readonly topic?: string | { readonly name: string }
  /** Only requests of this client. */
  readonly clientId?: string
  /** Only requests to the broker with this id. */
  readonly broker?: number
}

export interface Fault {
  /** The number of requests affected so far. */
  readonly hits: number
  /** Disables the fault, so `stop` does not report it as unused. */
  cancel(): void
}

/**
 * The first matching fault applies to a request. The cluster's `stop` rejects if a fault was neither triggered nor
 * cancelled. The methods throw RangeError for an unknown name.
 */
export interface Faults {
  /** The request has no effect, and its response has this error. */
  fail(api: ApiName, error: ErrorName, options?: FaultOptions): Fault
  /** The broker handles the request after this time on the cluster's clock. Later ones on its connection wait. */
  delay(api: ApiName, duration: Duration, options?: FaultOptions): Fault
  /** The request takes effect. Then the broker closes the connection instead of responding. */
  loseResponse(api: ApiName, options?: FaultOptions): Fault
  /** Describes each fault that has not hit a request yet. */
  unused(): string[]
  /** Cancels all faults. */
  clear(): void
}

export type Effect = { readonly errorCode: number } | { readonly delayMs: number } | 'lose response'

export interface PlannedFault extends Fault {
  readonly apiKey: number
  readonly effect: Effect
  readonly description: string
  readonly options: FaultOptions
  readonly topic: string | undefined
  hits: number
}

const OPTION_RULES: OptionRules<FaultOptions> = {
  times: option.number,
  topic: option.anyOf(option.string, option.object),
  clientId: option.string,
  broker: option.number,
}

export class RequestFaults implements Faults {
  readonly #brokers: number
  readonly #planned = new Set<PlannedFault>()

  constructor(brokers: number) {
    this.#brokers = brokers
  }

  fail(api: ApiName, error: ErrorName, options: FaultOptions = {}): Fault {
    if (!Object.hasOwn(ErrorCode, error) || (error as string) === 'NONE') {
      throw new RangeError(`"${error}" is not a Kafka error name. Use a name such as NOT_LEADER_OR_FOLLOWER`)
    }
    return this.#plan(api, { errorCode: ErrorCode[error] }, `fail ${api} with ${error}`, options)
  }

  delay(api: ApiName, duration: Duration, options: FaultOptions = {}): Fault {
    return this.#plan(api, { delayMs: durationToMs(duration) }, `delay ${api} by ${duration}`, options)
  }

  loseResponse(api: ApiName, options: FaultOptions = {}): Fault {
    return this.#plan(api, 'lose response', `lose the response to ${api}`, options)
  }

  unused(): string[] {
    return [...this.#planned].filter(({ hits }) => hits === 0).map(({ description }) => description)
  }

  clear(): void {
    this.#planned.clear()
  }

  /** The faults for this API and broker, in the order in which the test has planned them. */
  plannedFor(apiKey: number, brokerId: number): PlannedFault[] {
    return [...this.#planned].filter(
      (fault) => fault.apiKey === apiKey && (fault.options.broker ?? brokerId) === brokerId,
    )
  }

  hit(fault: PlannedFault): void {
    if (++fault.hits >= (fault.options.times ?? 1)) fault.cancel()
  }

  #plan(api: ApiName, effect: Effect, what: string, options: FaultOptions): Fault {
    const { times = 1, broker = 1 } = options
    if (!Object.hasOwn(ApiKey, api) || apiInfo(ApiKey[api])?.broker == null) {
      throw new RangeError(`unknown API "${api}". Use a name such as Produce, Fetch or OffsetCommit`)
    }
    assertOptions('a fault', options, OPTION_RULES)
    if (!(times >= 1)) throw new RangeError(`\`times\` must be at least 1, but is ${times}`)
    checkBroker(broker, this.#brokers)
    const topic = typeof options.topic === 'object' ? options.topic.name : options.topic
    const filters = Object.entries({ ...options, topic }).filter(([, value]) => value !== undefined)
    const description = [what, ...filters.map(([key, value]) => `${key} ${value}`)].join(', ')
    const cancel = (): void => void this.#planned.delete(fault)
    const fault: PlannedFault = { apiKey: ApiKey[api], effect, description, options, topic, hits: 0, cancel }
    this.#planned.add(fault)
    return fault
  }
}

export function checkBroker(id: number, brokers: number): void {
  if (!Number.isInteger(id) || id < 1 || id > brokers) {
    throw new RangeError(`broker ${id} does not exist. Valid ids are 1 to ${brokers}`)
  }
}
