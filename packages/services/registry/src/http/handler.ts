/** Answers HTTP requests of clients of the registry. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { KafkaError } from '@ottla/client'
import { decoded, findRoute, HttpError, readBody, sendText } from '@ottla/http'
import { RegistryError } from '../errors.ts'
import type { Registry } from '../registry.ts'
import type { Rights } from '../schema-registry.ts'
import { DEFAULT_CONTEXT, subjectIn } from '../subject-name.ts'
import { APICURIO, apicurioRoutes } from './apicurio-routes.ts'
import { PlainText, type Route } from './call.ts'
import { forward } from './forward.ts'
import { answerType, bodyText } from './media-types.ts'
import { schemaRoutes } from './schema-routes.ts'
import { settingRoutes } from './setting-routes.ts'
import { subjectRoutes } from './subject-routes.ts'

const MAX_BODY_BYTES = 8 * 1024 * 1024
const ERROR_TYPE = 'application/vnd.schemaregistry.v1+json'

const routes: readonly Route[] = [
  { method: 'GET', path: '/', run: () => ({}) },
  { method: 'POST', path: '/', run: () => ({}) },
  ...subjectRoutes,
  ...schemaRoutes,
  ...settingRoutes,
  ...apicurioRoutes,
]

interface Others {
  /** Resolves to the URL of the registry that makes changes, or to null if it is this one. */
  readonly primary: () => Promise<string | null>
  /** The authority that has signed its certificate. */
  readonly ca: string | Buffer | undefined
}

export async function answer(
  registry: Registry,
  others: Others,
  rights: Rights,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  try {
    const type = answerType(request.headers.accept)
    const { pathname, searchParams: query } = new URL(request.url!, 'http://localhost')
    const { route, path } = find(request.method!, pathname)
    const bytes = route.method === 'GET' ? Buffer.alloc(0) : await readBody(request, MAX_BODY_BYTES)
    checkRights(rights, route)
    const other = route.changes === true ? await others.primary() : null
    if (other !== null) {
      const { status, text } = await forward(other, others.ca, request, bytes)
      // The client may ask this registry for the result next.
      await registry.catchUp()
      sendText(response, status, type, text)
      return
    }
    const body = route.isText === true ? bytes.toString() : bodyOf(request, bytes)
    if (query.has('subject')) query.set('subject', subjectIn(path['context']!, query.get('subject')!))
    const result = await route.run({ registry, path, query, body })
    sendText(response, 200, type, result instanceof PlainText ? result.text : JSON.stringify(result))
  } catch (error) {
    const { status, code, message } = failureOf(error)
    const body = request.url!.startsWith(APICURIO)
      ? { status, title: message, detail: message }
      : { error_code: code, message }
    if (!response.headersSent) sendText(response, status, ERROR_TYPE, JSON.stringify(body))
  }
}

function checkRights({ mayRead, mayChange }: Rights, { changes = false }: Route): void {
  if (changes ? mayChange : mayRead) return
  const needed = changes ? 'WRITE' : 'READ'
  throw new RegistryError(40301, `This needs the permission ${needed} for the topic of the schemas`)
}

/** Paths may begin with a context: `/contexts/.shop/subjects`. */
function find(method: string, pathname: string): { route: Route; path: Record<string, string> } {
  const prefix = /^\/contexts\/([^/]+)(?=\/)/.exec(pathname)
  const context = prefix === null ? DEFAULT_CONTEXT : decoded(prefix[1]!).replaceAll(':', '')
  const rest = prefix === null ? pathname : pathname.slice(prefix[0].length)
  const found = findRoute(routes, method, rest)
  if (found === 'no method') throw new RegistryError(405, 'HTTP 405 Method Not Allowed')
  if (found === 'no path') throw new RegistryError(404, 'HTTP 404 Not Found')
  const { subject } = found.path
  return {
    route: found.route,
    path: { ...found.path, context, ...(subject === undefined ? {} : { subject: subjectIn(context, subject) }) },
  }
}

function bodyOf({ headers }: IncomingMessage, bytes: Buffer): unknown {
  if (bytes.length === 0) return undefined
  const text = bodyText(bytes, headers['content-type'])
  try {
    return JSON.parse(text) as unknown
  } catch {
    throw new RegistryError(400, 'the body of the request is not JSON')
  }
}

function failureOf(error: unknown): { status: number; code: number; message: string } {
  if (error instanceof HttpError) return { status: error.status, code: error.status, message: error.message }
  if (error instanceof RegistryError) return { status: error.status, code: error.code, message: error.message }
  const message = error instanceof Error ? error.message : String(error)
  const isTimeout = error instanceof KafkaError && error.code === 'REQUEST_TIMED_OUT'
  return { status: 500, code: isTimeout ? 50002 : 50001, message }
}
