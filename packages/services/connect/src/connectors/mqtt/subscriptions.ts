import type { MqttClient } from 'mqtt'
import type { SourceContext, SourceProgress } from '../../connector.ts'

const SOURCE_PARTITION = { session: 'subscriptions' }

/**
 * Keeps a session's subscriptions equal to the configured topic filters. A persistent session retains those of earlier
 * configurations, and MQTT cannot list them, so they are remembered in a source offset.
 */
export class Subscriptions {
  readonly #filters: readonly string[]
  readonly #onChange: () => void
  #obsolete: readonly string[]
  #hasChanged = true
  #failure: Error | null = null

  constructor(filters: readonly string[], offsetOf: SourceContext<never>['offsetOf'], onChange: () => void) {
    const stored = offsetOf(SOURCE_PARTITION)?.['filters']
    this.#filters = filters
    this.#onChange = onChange
    this.#obsolete = typeof stored === 'string' ? stored.split(',').filter((filter) => !filters.includes(filter)) : []
  }

  /** Does not wait: responses can be queued behind messages of a resumed session, which must be consumed first. */
  maintain(client: MqttClient, qos: 0 | 1): void {
    const update = (): void => {
      client.subscribe([...this.#filters], { qos }, (error) => {
        // After a lost connection, the next one subscribes again.
        if (client.connected) this.#failure ??= error ?? null
        this.#onChange()
      })
      if (this.#obsolete.length === 0) return
      client.unsubscribe([...this.#obsolete], (error) => {
        if (error instanceof Error) return
        this.#obsolete = []
        this.#hasChanged = true
        this.#onChange()
      })
    }
    client.on('connect', update)
    if (client.connected) update()
  }

  /** Returns the offset to store, if it has changed. Throws if the broker has refused a subscription. */
  takeProgress(): SourceProgress | null {
    if (this.#failure !== null) throw this.#failure
    if (!this.#hasChanged) return null
    this.#hasChanged = false
    return { source: SOURCE_PARTITION, offset: { filters: [...this.#filters, ...this.#obsolete].join(',') } }
  }
}
