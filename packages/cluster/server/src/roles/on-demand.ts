/** Optional broker components, whose code is loaded when the metadata first requires them. */
import type { Uuid } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import { ConfigResourceType, type MetadataImage, type MetadataPublisher } from '@ottla/metadata'
import { MIRROR_LINK_PREFIX } from '@ottla/protocol'
import type { Tiering } from '@ottla/tiering'
import type * as BalancerModule from '../balancer/balancer.ts'
import type { NodeContext } from '../lifecycle/context.ts'
import { hasRemoteSegments } from '../storage/remote-storage.ts'
import type * as MirrorsModule from './mirrors.ts'
import type * as TieringModule from './tiering.ts'

let balancer: typeof BalancerModule | null = null
let mirrors: typeof MirrorsModule | null = null
let tiering: typeof TieringModule | null = null

/** Simulations preload the modules, because virtual time would advance during an import. */
export async function loadOptionalParts(): Promise<void> {
  ;[balancer, mirrors, tiering] = await Promise.all([
    import('../balancer/balancer.ts'),
    import('./mirrors.ts'),
    import('./tiering.ts'),
  ])
}

export function balancerOnDemand(context: NodeContext, broker: Broker): OnDemand<Component> {
  const isNeeded = (): boolean => {
    const { settings, moves, error } = broker.metadata.balancerConfig
    return settings.mode !== 'off' || moves.size > 0 || error !== null
  }
  const start = async (): Promise<Component> => {
    const { Balancer } = balancer ?? (await import('../balancer/balancer.ts'))
    const started = new Balancer(broker, context.options.world.logger.child('balancer'))
    broker.balancer = started
    return started
  }
  return new OnDemand('balancer', broker, isNeeded, start)
}

export function mirrorsOnDemand(context: NodeContext, broker: Broker): OnDemand<Component> {
  const isNeeded = ({ configs }: MetadataImage): boolean =>
    [...configs.of(ConfigResourceType.BROKER, '').keys()].some((key) => key.startsWith(MIRROR_LINK_PREFIX))
  const start = async (): Promise<Component> =>
    (mirrors ?? (await import('./mirrors.ts'))).startMirrors(context, broker)
  return new OnDemand('mirrors', broker, isNeeded, start)
}

export function tieringOnDemand(
  context: NodeContext,
  broker: Broker,
  removedTopicIds: ReadonlySet<Uuid>,
): OnDemand<Tiering> {
  const { remoteStorage } = context
  let checkedConfigs: MetadataImage['configs'] | null = null
  const isNeeded = (image: MetadataImage): boolean => {
    if (remoteStorage === null || image.configs === checkedConfigs) return false
    checkedConfigs = image.configs
    return hasRemoteSegments(image)
  }
  const start = async (): Promise<Tiering> =>
    await (tiering ?? (await import('./tiering.ts'))).startTiering(context, broker, remoteStorage!, removedTopicIds)
  return new OnDemand('tiered storage', broker, isNeeded, start)
}

interface Component {
  update(): void
  close(): void
}

/** Starts a component on first need, and notifies it of each image after the partitions have applied it. */
export class OnDemand<T extends Component> implements MetadataPublisher {
  readonly name: string
  readonly #broker: Broker
  readonly #isNeeded: (image: MetadataImage) => boolean
  readonly #start: () => Promise<T>
  #component: Promise<T> | null = null
  #started: T | null = null
  #isClosed = false

  constructor(name: string, broker: Broker, isNeeded: (image: MetadataImage) => boolean, start: () => Promise<T>) {
    this.name = name
    this.#broker = broker
    this.#isNeeded = isNeeded
    this.#start = start
  }

  onMetadataUpdate(): void {
    void this.current().catch((error: unknown) =>
      this.#broker.logger.log('error', 'a broker component failed', { part: this.name, error }),
    )
  }

  /** Starts the component if necessary and updates it. null if it is not needed or already closed. */
  async current(): Promise<T | null> {
    if (this.#component === null && !this.#isNeeded(this.#broker.metadata.newest)) return null
    const component = await (this.#component ??= this.#startWhenIdle())
    await this.#broker.whenIdle()
    if (this.#isClosed) return null
    component.update()
    return component
  }

  close(): void {
    this.#isClosed = true
    this.#started?.close()
  }

  async #startWhenIdle(): Promise<T> {
    await this.#broker.whenIdle()
    this.#started = await this.#start()
    if (this.#isClosed) this.#started.close()
    return this.#started
  }
}
