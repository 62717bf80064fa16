import { type Clock, silentLogger } from '@ottla/base'
import { type RunningKafka, type StartKafkaOptions, startKafka } from '@ottla/testing'
import { expect, onTestFinished } from 'vitest'
import { Kafka, type KafkaOptions } from './kafka.ts'
import { nodeWorld } from './node-world.ts'
import type { ClientWorld } from './world.ts'

/** Starts a cluster with the topic `orders`, and a client. Both end with the test. */
export async function startClient(
  options: Partial<KafkaOptions> = {},
  cluster: StartKafkaOptions = {},
): Promise<{ server: RunningKafka; kafka: Kafka }> {
  const server = await startKafka({ topics: [{ name: 'orders', partitions: 1 }], ...cluster })
  const kafka = new Kafka({ brokers: server.brokers, logger: silentLogger, ...options })
  onTestFinished(async () => {
    try {
      await kafka.close()
    } finally {
      await server.stop()
    }
  })
  return { server, kafka }
}

export function eventually<T>(read: () => T): ReturnType<typeof expect.poll<T>> {
  return expect.poll(read, { timeout: 20_000, interval: 10 })
}

/** A real world whose clocks can jump ahead without firing timers, as they do for a frozen process. */
export function steppedWorld(): { world: ClientWorld; skip: (by: { monotonicMs?: number; wallMs?: number }) => void } {
  const real = nodeWorld({ logger: silentLogger })
  const skipped = { monotonicMs: 0, wallMs: 0 }
  const clock: Clock = {
    now: () => real.clock.now() + skipped.wallMs,
    monotonic: () => real.clock.monotonic() + skipped.monotonicMs,
    schedule: (delayMs, fire) => real.clock.schedule(delayMs, fire),
    defer: (run) => real.clock.defer(run),
  }
  return {
    world: { ...real, clock },
    skip: ({ monotonicMs = 0, wallMs = 0 }) => {
      skipped.monotonicMs += monotonicMs
      skipped.wallMs += wallMs
    },
  }
}
