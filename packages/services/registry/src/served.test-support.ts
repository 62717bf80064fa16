import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Kafka } from '@ottla/client'
import { toRequestListener } from '@ottla/http'
import { serviceContext } from '@ottla/service-kit'
import { SchemaRegistry } from './schema-registry.ts'

export interface Served {
  readonly url: string
  /** So many of the next requests get the status 503. */
  failures: number
  /** The `authorization` header of the last request. */
  authorization: string | undefined
  close(): Promise<void>
}

/** A registry on a free port, with its schemas in `topic`. */
export async function serveRegistry(brokers: readonly string[], topic = '_schemas'): Promise<Served> {
  const server = createServer((request, response) => {
    served.authorization = request.headers.authorization
    if (served.failures-- > 0) response.writeHead(503).end()
    else toRequestListener(registry.app)(request, response)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  const registry = await SchemaRegistry.open(serviceContext(new Kafka({ brokers, logger: 'error' })), {
    address,
    topic,
    groupId: topic,
  })
  const served: Served = {
    url: `http://127.0.0.1:${address.port}`,
    failures: 0,
    authorization: undefined,
    async close() {
      await registry.close()
      server.close()
      server.closeAllConnections()
    },
  }
  return served
}
