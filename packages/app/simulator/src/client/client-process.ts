/** A process that uses Ottla's own client, on a machine of its own. */
import { silentLogger, sleep } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { ProcessClock, type SimHost } from '@ottla/io-sim'
import { simCryptography } from '../cryptography.ts'
import { BROKER_PORT, hostsOf } from '../shapes.ts'
import type { World } from '../world.ts'

export class ClientProcess {
  readonly kafka: Kafka
  readonly clock: ProcessClock
  readonly #world: World
  readonly #host: SimHost

  /** `machine` may have had other processes before. */
  constructor(
    world: World,
    machine: string,
    life = 0,
    options: Partial<Pick<KafkaOptions, 'metadataMaxAgeMs' | 'callTimeoutMs' | 'brokers' | 'sasl'>> = {},
  ) {
    this.#world = world
    this.#host = world.network.host(machine)
    this.clock = new ProcessClock(world.clock)
    this.kafka = new Kafka({
      brokers: hostsOf(world.shape, 'broker').map((host) => `${host}:${BROKER_PORT}`),
      ...options,
      world: {
        clock: this.clock,
        random: world.random.fork(`${machine} ${life}`),
        network: this.#host,
        cryptography: simCryptography,
        logger: silentLogger,
      },
    })
  }

  /** SIGKILL. */
  kill(): void {
    this.clock.kill()
    this.#host.kill()
  }

  /** SIGSTOP, and SIGCONT after this time. */
  async pause(ms: number): Promise<void> {
    this.clock.pause()
    this.#host.pause()
    await sleep(this.#world.clock, ms)
    this.#host.resume()
    this.clock.resume()
  }
}
