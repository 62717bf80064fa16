import { MetricRegistry, silentLogger } from '@ottla/base'
import { type ClientWorld, Kafka } from '@ottla/client'
import { startHttp } from '@ottla/host'
import { NodeClock } from '@ottla/server'
import { type StartKafkaOptions, startKafka } from '@ottla/testing'
import { onTestFinished } from 'vitest'
import { Console, type ConsoleOptions } from './console.ts'
import type { Caller } from './http/app.ts'
import { SearchLimit } from './records/search-limit.ts'

/** Serves the console of a cluster until the test ends. Resolves to its address. */
export async function serveConsole(
  bootstrap: string,
  registry = 'http://127.0.0.1:1',
  worker = 'http://127.0.0.1:1',
  world?: ClientWorld,
  caller: Caller = {},
  options: Partial<ConsoleOptions> = {},
): Promise<string> {
  const connect = (clientId: string): Kafka =>
    new Kafka({ brokers: [bootstrap], clientId, ...(world === undefined ? { logger: 'error' } : { world }) })
  const shown = new Console({
    connect,
    clock: new NodeClock(),
    bootstrap,
    command: 'ottla',
    registry,
    worker,
    logger: silentLogger,
    searchLimit: new SearchLimit(new NodeClock(), Infinity),
    ...options,
  })
  const http = await startHttp({
    host: '127.0.0.1',
    port: 0,
    metrics: new MetricRegistry(),
    notReady: () => null,
    fallback: () => ({ fetch: (request, env) => shown.app.fetch(request, { ...env, ...caller }) }),
  })
  onTestFinished(async () => {
    await http.close()
    await shown.close()
  })
  return `http://127.0.0.1:${http.address.port}`
}

/** Starts a broker with its console, and a client to write records. */
export async function openConsole(
  topics: NonNullable<StartKafkaOptions['topics']>,
): Promise<{ url: string; kafka: Kafka }> {
  const server = await startKafka({ topics })
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await server.stop()
  })
  return { url: await serveConsole(server.bootstrapServers), kafka }
}
