// An instance of a Streams application in this process, which a test can kill as if it were a process of its own.
import type { Network, Timer, Transport } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { nodeWorld } from '@ottla/client/internal'
import { NodeClock } from '@ottla/server'
import { KafkaStreams, type KafkaStreamsOptions, type Topology } from '@ottla/streams'

class MortalClock extends NodeClock {
  isDead = false

  override schedule(delayMs: number, fire: () => void): Timer {
    return super.schedule(delayMs, () => this.isDead || fire())
  }

  override defer(run: () => void): void {
    super.defer(() => this.isDead || run())
  }
}

export class Instance {
  /** Set once `run` has rejected. */
  error: Error | null = null
  readonly warnings: string[] = []
  readonly #clock = new MortalClock()
  readonly #transports: Transport[] = []
  readonly #kafka: Kafka
  readonly #streams: KafkaStreams

  constructor(brokers: readonly string[], topology: Topology, options: Omit<KafkaStreamsOptions, 'kafka'>) {
    const note = (message: string, fields?: object): void =>
      void this.warnings.push(`${message} ${JSON.stringify(fields)}`)
    const world = nodeWorld({ logger: { debug: () => {}, info: () => {}, warn: note, error: note } })
    const network: Network = {
      listen: (address, accept) => world.network.listen(address, accept),
      connect: async (address) => {
        const transport = await world.network.connect(address)
        this.#transports.push(transport)
        if (!this.#clock.isDead) return transport
        transport.destroy()
        return await new Promise(() => {})
      },
    }
    this.#kafka = new Kafka({ brokers, world: { ...world, clock: this.#clock, network } })
    this.#streams = new KafkaStreams(topology, { ...options, kafka: this.#kafka })
    this.#streams.run().catch((error: Error) => (this.error = error))
  }

  async stop(): Promise<void> {
    await this.#streams.close()
    await this.#kafka.close()
  }

  kill(): void {
    this.#clock.isDead = true
    for (const transport of this.#transports) transport.destroy()
  }
}
