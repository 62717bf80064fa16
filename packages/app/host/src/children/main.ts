/** The entry point of a child process. Its arguments are the service name and the parent's process id. */

import { timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { flushCompileCache } from 'node:module'
import type { AddressInfo } from 'node:net'
import { toRequestListener } from '@ottla/http'
import type { ConsoleParentFunctions } from '../console/user-consoles.ts'
import { handleOutputErrors } from '../process/output.ts'
import type { Service } from '../services/lazy-service.ts'
import type { Remote } from './channel.ts'
import { type ChildFunctions, HEARTBEAT_MS, type ServiceName, TOKEN_HEADER } from './messages.ts'
import { connectToParent } from './parent.ts'

type OpenService = (settings: never, parent: Remote<ConsoleParentFunctions>) => Promise<Service>

const SERVICES: Readonly<Record<ServiceName, () => Promise<OpenService>>> = {
  console: async () => (await import('../console/user-consoles.ts')).openConsoles,
  registry: async () => (await import('./dev-children.ts')).openDevRegistry,
  gateway: async () => (await import('./dev-children.ts')).openDevGateway,
  connect: async () => (await import('./dev-children.ts')).openDevConnect,
  sql: async () => (await import('./dev-children.ts')).openDevSql,
}
/** The parent already limits client headers, and then adds its own. */
const MAX_HEADER_BYTES = 128 * 1024

const [name, parentId] = process.argv.slice(2) as [ServiceName, string]
let service: Service | null = null

async function open(token: string, settings: object): Promise<number> {
  service = await (await SERVICES[name]())(settings as never, parent)
  const listener = toRequestListener(service.app)
  const expected = Buffer.from(token)
  const limits = { maxHeaderSize: MAX_HEADER_BYTES, keepAliveTimeout: 0, requestTimeout: 0 }
  const server = createServer(limits, (request, response) => {
    const presented = Buffer.from(String(request.headers[TOKEN_HEADER]))
    if (presented.length === expected.length && timingSafeEqual(presented, expected)) listener(request, response)
    else response.writeHead(403, { connection: 'close' }).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  // This process exits by SIGKILL, so Node would never flush its compile cache.
  setTimeout(flushCompileCache, HEARTBEAT_MS)
  return (server.address() as AddressInfo).port
}

handleOutputErrors()
const parent = connectToParent<ConsoleParentFunctions>(Number(parentId), {
  open,
  notReady: async () => (await service?.notReady?.()) ?? null,
  releaseUser: async (user) => await service?.releaseUser?.(user),
  close: async () => await service?.close(),
} satisfies ChildFunctions)
// If memory runs out, Linux kills this process and not the broker. Other systems have no such file.
writeFile('/proc/self/oom_score_adj', '1000').catch(() => {})
