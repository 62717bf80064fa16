/** A broker and a worker with its REST API, for one test. */

import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Logger, LogLevels } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { toRequestListener } from '@ottla/http'
import { serviceContext } from '@ottla/service-kit'
import { type Faults, startKafka } from '@ottla/testing'
import { onTestFinished } from 'vitest'
import type { Props } from './config/read.ts'
import type { Connector } from './connector.ts'
import { connectApp } from './http/app.ts'
import { Plugins } from './worker/plugins.ts'
import { Worker } from './worker/worker.ts'

const SETTINGS = {
  'offset.flush.interval.ms': '100',
  'offset.storage.partitions': '2',
  'status.storage.partitions': '1',
}

interface Connect {
  readonly faults: Faults
  readonly kafka: Kafka
  /** Returns the status and the JSON of the response. */
  readonly ask: (method: string, path: string, body?: object) => Promise<[number, unknown]>
  readonly dir: string
  readonly worker: () => Worker
  /** The warnings and errors of the worker, as JSON. */
  readonly log: readonly string[]
  /** Stops the worker and starts a new one. */
  readonly restart: () => Promise<void>
}

export async function startConnect(
  settings: Props = {},
  others: readonly Connector[] = [],
  brokerConfig: Props = {},
): Promise<Connect> {
  const broker = await startKafka({ config: brokerConfig })
  const log: string[] = []
  const logger: Logger = {
    log: (level, ...rest) => {
      if (/warn|error/.test(level)) log.push(JSON.stringify(rest))
    },
    enabled: () => false,
    levels: new LogLevels('info'),
    child: () => logger,
  }
  const kafka = new Kafka({ brokers: broker.brokers, logger })
  const dir = await mkdtemp(join(tmpdir(), 'connect-'))
  const start = (): Promise<Worker> =>
    Worker.start({
      ...serviceContext(kafka),
      props: { ...SETTINGS, ...settings },
      plugins: new Plugins(others),
      address: 'here:8083',
    })
  let worker = await start()
  const server = createServer((request, response) => toRequestListener(connectApp(worker))(request, response))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  onTestFinished(async () => {
    server.close()
    await worker.close()
    await kafka.close()
    await broker.stop()
    await rm(dir, { recursive: true })
  })
  return {
    faults: broker.faults,
    kafka,
    dir,
    worker: () => worker,
    log,
    ask: async (method, path, body) => {
      const sent =
        body === undefined ? {} : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
      const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, ...sent })
      const text = await response.text()
      return [response.status, text === '' ? null : (JSON.parse(text) as unknown)]
    },
    restart: async () => {
      await worker.close()
      worker = await start()
    },
  }
}

export const WAIT = { timeout: 30_000, interval: 20 }
