import { type OptionRules, option, type Random, sleep } from '@ottla/base'
import { DEFAULT_MIRROR_EXCLUDE } from '@ottla/base/system-topics'
import { type AdminCallOptions, type Configs, type Kafka, KafkaError } from '@ottla/client'
import { CALL_OPTIONS, checkOptions, parseAddress, throwIfAborted } from '@ottla/client/internal'
import {
  type DesiredMirrorState,
  MAX_PRODUCER_ID_FLOOR,
  MIRROR_LINK_PREFIX,
  MIRROR_TOPIC_PREFIX,
  type MirrorConfigs,
  type MirrorLink,
  type MirrorTopicState,
  mirrorConfigsOf,
  PRODUCER_ID_FLOOR_CONFIG,
  parseMirrorLink,
} from '@ottla/protocol'
import { MirrorReports } from './reports.ts'
import { type MirrorSettings, type MirrorStatus, statusOf } from './status.ts'

export interface MirrorWaitOptions {
  /** Stops waiting. The operation continues on the brokers. */
  readonly signal?: AbortSignal
  readonly onStatus?: (status: MirrorStatus) => unknown
}

export interface MirrorPromoteOptions extends MirrorWaitOptions {
  /** Promotes even if a partition reports a `gap`, such as missed tombstones. Default: false. */
  readonly acceptGaps?: boolean
}

const ALL_BROKERS = { type: 'broker', name: '' } as const
const MIRROR_NAME_PATTERN = /^[\w.-]{1,100}$/
const POLL_MS = 200
const PROPAGATION_TIMEOUT_MS = 2000
/** Far above any producer id that a cluster allocates sequentially. */
const MIN_PRODUCER_ID_FLOOR = 2 ** 40

const WAIT_OPTIONS: OptionRules<MirrorWaitOptions> = { signal: option.signal, onStatus: option.function }

/**
 * Administers read-only copies of the topics of another cluster, with the same offsets. The cluster of the client
 * is the target, and must be Ottla. Changes need ALTER and ALTER_CONFIGS on the cluster. The status needs
 * DESCRIBE_CONFIGS on the cluster, and READ on the topic `_ottla_mirrors`.
 *
 * A name that does not exist, and a call that the state of the mirror does not allow, throw INVALID_ARGUMENT.
 *
 *     const mirrors = new Mirrors(kafka)
 *     await mirrors.promote('dr')
 */
export class Mirrors {
  readonly #kafka: Kafka
  readonly #configs: Configs
  readonly #reports: MirrorReports

  /** Uses the connections of `kafka`, so there is nothing to close. */
  constructor(kafka: Kafka) {
    this.#kafka = kafka
    this.#configs = kafka.admin().configs
    this.#reports = new MirrorReports(kafka)
  }

  /** Resolves when the cluster has stored the mirror. `describe` tells whether the brokers reach the source. */
  async create(name: string, settings: MirrorSettings, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`mirrors.create`', options, CALL_OPTIONS)
    const { groups = '.*', ...others } = settings
    await this.createWith(name, groups === '' ? others : { ...others, groups }, 'mirroring', new Map(), options)
  }

  /**
   * @internal Creates the mirror and the `MirrorTopicState` of existing topics in one step, which also replaces the
   * stopped mirror `previousId`.
   */
  async createWith(
    name: string,
    settings: MirrorSettings & Pick<MirrorLink, 'previousId' | 'isFailback'>,
    order: DesiredMirrorState,
    topicStates: ReadonlyMap<string, Omit<MirrorTopicState, 'mirror' | 'linkId' | 'from'>>,
    options: AdminCallOptions = {},
  ): Promise<void> {
    if (!MIRROR_NAME_PATTERN.test(name)) {
      throw invalidArgument(`"${name}" is not a valid mirror name. Use letters, digits, ".", "_" and "-"`)
    }
    const { random } = this.#kafka.engine.world
    const link = validateLink({
      exclude: DEFAULT_MIRROR_EXCLUDE,
      schemas: true,
      acls: false,
      ...settings,
      id: random.bytes(8).toString('hex'),
      order,
    })
    const { links, hasFloor } = await this.stored(options)
    if (links.has(name) && links.get(name)!.id !== link.previousId) {
      throw invalidArgument(`mirror "${name}" already exists`)
    }
    const set = { [MIRROR_LINK_PREFIX + name]: JSON.stringify(link) }
    for (const [topic, topicState] of topicStates) {
      set[MIRROR_TOPIC_PREFIX + topic] = JSON.stringify({
        mirror: name,
        linkId: link.id,
        from: link.from,
        ...topicState,
      })
    }
    if (!hasFloor) set[PRODUCER_ID_FLOOR_CONFIG] = String(randomProducerIdFloor(random))
    await this.#configs.change(ALL_BROKERS, { set }, options)
    const stored = await this.#awaitPropagation(name, link, options)
    if (stored) return
    await this.#configs.change(ALL_BROKERS, { reset: Object.keys(set) }, options)
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      'the target of a mirror must be Ottla. Use MirrorMaker for other clusters',
    )
  }

  /** Returns all mirrors, sorted by name. Apache Kafka has none. */
  async list(options: AdminCallOptions = {}): Promise<MirrorStatus[]> {
    checkOptions('`mirrors.list`', options, CALL_OPTIONS)
    const { links, topicStates } = await this.stored(options)
    if (links.size === 0) return []
    const [topics] = await Promise.all([this.#kafka.admin().topics.list(options), this.#reports.catchUp(options)])
    const inputs = { topicStates, topics, reports: this.#reports, nowMs: this.#kafka.engine.world.clock.now() }
    return [...links].map(([name, link]) => statusOf({ name, link, ...inputs }))
  }

  /** Returns the status of one mirror. Brokers report every two seconds, and immediately when a state changes. */
  async describe(name: string, options: AdminCallOptions = {}): Promise<MirrorStatus> {
    checkOptions('`mirrors.describe`', options, CALL_OPTIONS)
    const all = await this.list(options)
    return (
      all.find((mirror) => mirror.name === name) ??
      noSuchMirror(
        name,
        all.map((mirror) => mirror.name),
      )
    )
  }

  /** Changes settings. null removes one. Topics that no longer match are mirrored until you delete them. */
  async update(
    name: string,
    changes: { readonly [Key in keyof MirrorSettings]?: MirrorSettings[Key] | null },
    options: AdminCallOptions = {},
  ): Promise<void> {
    checkOptions('`mirrors.update`', options, CALL_OPTIONS)
    const fields = Object.entries({ ...(await this.#requireRunning(name, options)), ...changes })
    const link = validateLink(Object.fromEntries(fields.filter(([, value]) => value !== null)))
    await this.#store(name, link, options)
  }

  /** Stops copying until `resume`. The topics stay read-only. */
  async pause(name: string, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`mirrors.pause`', options, CALL_OPTIONS)
    await this.#store(name, { ...(await this.#requireRunning(name, options)), order: 'paused' }, options)
  }

  /** Resumes a paused mirror, or cancels a pending promotion. */
  async resume(name: string, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`mirrors.resume`', options, CALL_OPTIONS)
    await this.#store(name, { ...(await this.#requireRunning(name, options)), order: 'mirroring' }, options)
  }

  /**
   * Performs a planned switchover. The brokers wait until the source is idle and fully copied, sync group offsets once
   * more, and make the topics writable. Resolves on completion. Stop the source's producers first.
   *
   * If a partition reports a `gap`, the mirror keeps copying and this call throws ABORTED, unless `acceptGaps` is set.
   */
  async promote(name: string, options: MirrorPromoteOptions = {}): Promise<MirrorStatus> {
    checkOptions('`mirrors.promote`', options, { ...WAIT_OPTIONS, acceptGaps: option.boolean })
    return await this.#switchOver(name, 'promoting', options)
  }

  /**
   * Makes the topics writable now, even if the source is gone. Records that were not copied are missing, and open
   * transactions are aborted. Resolves to the status with the last known lag.
   */
  async failover(name: string, options: MirrorWaitOptions = {}): Promise<MirrorStatus> {
    checkOptions('`mirrors.failover`', options, WAIT_OPTIONS)
    return await this.#switchOver(name, 'stopping', options)
  }

  /** Stops the mirror like `failover` and deletes it. Its topics remain and accept writes. */
  async delete(name: string, options: MirrorWaitOptions = {}): Promise<void> {
    checkOptions('`mirrors.delete`', options, WAIT_OPTIONS)
    await this.failover(name, options)
    await this.#configs.change(ALL_BROKERS, { reset: [MIRROR_LINK_PREFIX + name] })
  }

  /** @internal */
  async stored(options: AdminCallOptions = {}): Promise<MirrorConfigs & { readonly hasFloor: boolean }> {
    const [described] = await this.#configs.describe(ALL_BROKERS, options)
    const { entries } = described!
    const configs = mirrorConfigsOf(entries.map(({ name, value }) => [name, value ?? '']))
    return { ...configs, hasFloor: entries.some(({ name }) => name === PRODUCER_ID_FLOOR_CONFIG) }
  }

  async #switchOver(
    name: string,
    order: DesiredMirrorState,
    { signal, onStatus, acceptGaps = false }: MirrorPromoteOptions,
  ): Promise<MirrorStatus> {
    const call = signal === undefined ? {} : { signal }
    const link = await this.#requireLink(name, call)
    const refusesGaps = order === 'promoting' && !acceptGaps
    if (refusesGaps) await this.#refuseGaps(await this.describe(name, call), call)
    if (link.order !== 'stopping') await this.#store(name, { ...link, order, acceptsGaps: acceptGaps }, call)
    for (;;) {
      const status = await this.describe(name, call)
      if (status.state === 'stopped') return status
      if (status.state === 'mirroring' || status.state === 'paused') {
        throw new KafkaError('ABORTED', `the promotion of mirror "${name}" was canceled`)
      }
      if (refusesGaps) await this.#refuseGaps(status, call)
      await onStatus?.(status)
      await sleep(this.#kafka.engine.world.clock, POLL_MS)
      throwIfAborted(signal)
    }
  }

  async #refuseGaps({ name, state, partitions }: MirrorStatus, options: AdminCallOptions): Promise<void> {
    const incomplete = partitions.find(({ gap }) => gap !== null)
    if (incomplete === undefined || state === 'stopping' || state === 'stopped') return
    if (state === 'promoting') await this.resume(name, options)
    const { topic, partition, gap } = incomplete
    const remedy = `Delete the mirror topic to copy it again, or check it with "ottla mirror verify ${name}" and promote with --accept-gaps (\`acceptGaps\`)`
    throw new KafkaError('ABORTED', `the mirror was not promoted. ${topic}-${partition}: ${gap}. ${remedy}`, {
      topic,
      partition,
    })
  }

  async #requireLink(name: string, options: AdminCallOptions): Promise<MirrorLink> {
    const { links } = await this.stored(options)
    return links.get(name) ?? noSuchMirror(name, [...links.keys()])
  }

  async #requireRunning(name: string, options: AdminCallOptions): Promise<MirrorLink> {
    const link = await this.#requireLink(name, options)
    if (link.order === 'stopping') throw invalidArgument(`mirror "${name}" was stopped, and cannot be resumed`)
    return link
  }

  async #store(name: string, link: MirrorLink, options: AdminCallOptions): Promise<void> {
    await this.#configs.change(ALL_BROKERS, { set: { [MIRROR_LINK_PREFIX + name]: JSON.stringify(link) } }, options)
    await this.#awaitPropagation(name, link, options)
  }

  /**
   * Waits until the link is visible on every broker, because the next call may reach any of them. Resolves to false if
   * a broker hides the value, as Apache Kafka does.
   */
  async #awaitPropagation(name: string, link: MirrorLink, options: AdminCallOptions): Promise<boolean> {
    const key = MIRROR_LINK_PREFIX + name
    const isVisibleOn = async (brokerId: number): Promise<boolean> => {
      const deadline = this.#kafka.engine.deadline(PROPAGATION_TIMEOUT_MS, options.signal)
      do {
        const value = await this.#configs.defaultAt(brokerId, key, { ...options, totalTimeoutMs: deadline.leftMs })
        if (value === null) return false
        const shown = parseMirrorLink(value ?? '')
        if (shown?.id === link.id && (shown.order === link.order || shown.order === 'stopping')) break
      } while (await deadline.backOff())
      return true
    }
    // Unresponsive brokers can be ignored: they cannot serve the next call either.
    const shown = await Promise.allSettled([...this.#kafka.engine.metadata.brokers.keys()].map(isVisibleOn))
    return shown.every((result) => result.status === 'rejected' || result.value)
  }
}

/** A value for `PRODUCER_ID_FLOOR_CONFIG`. */
export function randomProducerIdFloor(random: Random): number {
  return MIN_PRODUCER_ID_FLOOR + Math.floor(random.float() * (MAX_PRODUCER_ID_FLOOR - MIN_PRODUCER_ID_FLOOR))
}

function validateLink(fields: object): MirrorLink {
  const link = parseMirrorLink(JSON.stringify(fields))
  if (link === null) {
    throw invalidArgument('invalid mirror configuration: a setting is missing, unknown or of the wrong type')
  }
  for (const address of link.from.split(',')) parseAddress(address)
  // The brokers may run on another operating system than this client.
  if (link.configFile !== undefined && !/^(\/|[A-Za-z]:[\\/])/.test(link.configFile)) {
    throw invalidArgument('`configFile` must be an absolute path on the brokers')
  }
  return link
}

function noSuchMirror(name: string, names: readonly string[]): never {
  const others = names.length === 0 ? 'This cluster has no mirrors' : `Existing mirrors: ${names.join(', ')}`
  throw invalidArgument(`mirror "${name}" does not exist. ${others}`)
}

function invalidArgument(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}
