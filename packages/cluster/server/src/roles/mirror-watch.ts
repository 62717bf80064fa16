import type { Broker } from '@ottla/broker'
import { ConfigResourceType, type MetadataPublisher } from '@ottla/metadata'
import { MIRROR_LINK_PREFIX } from '@ottla/protocol'
import type { NodeContext } from '../lifecycle/parts.ts'
import type * as Mirrors from './mirrors.ts'

let loaded: typeof Mirrors | null = null

/** A simulation calls it first. Otherwise its virtual time would pass while the files are read. */
export async function loadMirrors(): Promise<typeof Mirrors> {
  return (loaded ??= await import('./mirrors.ts'))
}

/** Starts the mirrors of a broker when the cluster gets its first one, and tells them about each metadata image. */
export class MirrorWatch implements MetadataPublisher {
  readonly name = 'mirrors'
  readonly #context: NodeContext
  readonly #broker: Broker
  #mirrors: { update(): void; close(): void } | null = null
  #isStarted = false
  #isClosed = false

  constructor(context: NodeContext, broker: Broker) {
    this.#context = context
    this.#broker = broker
  }

  onMetadataUpdate(): void {
    if (!this.#isStarted && !this.#hasMirrors()) return
    void this.#update().catch((error: unknown) =>
      this.#broker.logger.log('error', 'the mirrors have failed', { error }),
    )
  }

  close(): void {
    this.#isClosed = true
    this.#mirrors?.close()
  }

  #hasMirrors(): boolean {
    const defaults = this.#broker.metadata.newest.configs.of(ConfigResourceType.BROKER, '')
    return [...defaults.keys()].some((key) => key.startsWith(MIRROR_LINK_PREFIX))
  }

  async #update(): Promise<void> {
    const isFirst = !this.#isStarted
    this.#isStarted = true
    await this.#broker.whenIdle()
    if (isFirst) {
      const { startMirrors } = loaded ?? (await loadMirrors())
      if (!this.#isClosed) this.#mirrors = startMirrors(this.#context, this.#broker)
    }
    this.#mirrors?.update()
  }
}
