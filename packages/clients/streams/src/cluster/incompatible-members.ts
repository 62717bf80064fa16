import { sleep } from '@ottla/base'
import { type Kafka, KafkaError, partial } from '@ottla/client'
import { StreamsError } from '../errors.ts'

/** Longer than the default session timeout (45 s), after which dead members expire. */
const TIMEOUT_MS = 60_000
const RETRY_BACKOFF_MS = 1000

/** Waits for incompatible members, such as those with another group protocol, to leave the group. */
export class IncompatibleMembers {
  readonly #kafka: Kafka
  readonly #applicationId: string
  #firstRejectedAt = 0
  #lastRejectedAt = Number.NEGATIVE_INFINITY

  constructor(kafka: Kafka, applicationId: string) {
    this.#kafka = kafka
    this.#applicationId = applicationId
  }

  static isRejection(error: unknown): boolean {
    return error instanceof KafkaError && error.code === 'INCONSISTENT_GROUP_PROTOCOL'
  }

  /** Call after each refusal. Throws if members that do not run Streams have held the group for too long. */
  async wait(cause: unknown): Promise<void> {
    const applicationId = this.#applicationId
    const { clock, logger } = this.#kafka.engine.world
    const now = clock.monotonic()
    if (now - this.#lastRejectedAt > TIMEOUT_MS) {
      this.#firstRejectedAt = now
      logger.log('warn', 'waiting for incompatible members to leave the group', {
        applicationId,
        reason: 'they use another group protocol',
      })
    } else if (now - this.#firstRejectedAt > TIMEOUT_MS && (await this.#hasPlainConsumers())) {
      throw new StreamsError(
        'INCOMPATIBLE_GROUP',
        `group "${applicationId}" has members that are plain consumers. Stop them, or choose another applicationId`,
        { cause },
      )
    }
    this.#lastRejectedAt = now
    await sleep(clock, RETRY_BACKOFF_MS)
  }

  /** Instances with another `groupProtocol` leave whenever the deployment replaces them, however long that takes. */
  async #hasPlainConsumers(): Promise<boolean> {
    const { succeeded } = await partial(this.#kafka.admin().groups.describe(this.#applicationId))
    return succeeded.some(({ type, assignor }) => type !== 'streams' && assignor !== '' && assignor !== 'stream')
  }
}
