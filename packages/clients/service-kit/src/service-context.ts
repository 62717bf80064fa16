import type { Clock, Logger } from '@ottla/base'
import type { Kafka } from '@ottla/client'

/** What a service receives from its host. */
export interface ServiceContext {
  /** A client with the service's own credentials. */
  readonly kafka: Kafka
  readonly clock: Clock
  readonly logger: Logger
}

/** Shares the client's logger and clock with a service, which then also follows the clock of a test cluster. */
export function serviceContext(kafka: Kafka): ServiceContext {
  const { clock, logger } = kafka.engine.world
  return { kafka, clock, logger }
}
