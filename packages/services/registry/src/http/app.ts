/** The registry's HTTP API. */

import { type CpuQuotas } from '@ottla/base'
import { KafkaError } from '@ottla/client'
import {
  type App,
  type Context,
  createApi,
  HttpError,
  jsonResponse,
  openApiDocument,
  parseJsonBody,
  readBody,
  respond,
} from '@ottla/http'
import { RegistryError } from '../errors.ts'
import type { Registry } from '../registry.ts'
import type { EnforcementPermission } from '../rules.ts'
import { DEFAULT_CONTEXT, qualifySubject } from '../subject-name.ts'
import { APICURIO_PATH, apicurioRoutes } from './apicurio-routes.ts'
import { type Call, PlainText, type Route } from './call.ts'
import { type ForwardedUser, forwardToPrimary, type Peers, redeemTicket } from './forward.ts'
import { bodyText, responseType } from './media-types.ts'
import { authorize, type Rights } from './rights.ts'
import { schemaRoutes } from './schema-routes.ts'
import { settingRoutes } from './setting-routes.ts'
import { subjectRoutes } from './subject-routes.ts'

const ERROR_MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json'

const routes: readonly Route[] = [
  { method: 'GET', path: '/', run: () => ({}) },
  { method: 'POST', path: '/', run: () => ({}) },
  ...subjectRoutes,
  ...schemaRoutes,
  ...settingRoutes,
  ...apicurioRoutes,
]

type Bindings = {
  /** Default: everything is allowed. */
  readonly rights?: Rights
  /** Whom the request's CPU time is charged to. Absent without authentication. */
  readonly principal?: string
}
/** null for a request that comes directly from a client. */
type Sender = ForwardedUser | null
export type RegistryApp = App<Bindings, Sender>

const ALL_RIGHTS: Rights = { mayRead: true, mayChange: true }

export function registryApp(
  registry: Registry,
  peers: Peers,
  clusterId: () => Promise<string | null>,
  keyRoutes: readonly Route[],
  cpuQuotas: CpuQuotas,
): RegistryApp {
  const app = createApi<Bindings, Sender>({ onError })
  // A request with a ticket bypasses the login, so no route may run before the ticket is verified.
  app.use(async (c, next) => {
    c.set('user', await redeemTicket(peers, c.req.raw))
    await next()
  })
  // Identifies the cluster that scopes this registry's ids.
  const metadataRoute: Route = {
    method: 'GET',
    path: '/v1/metadata/id',
    run: async () => ({ scope: { path: [], clusters: { 'kafka-cluster': await clusterId() } } }),
  }
  const all = [...routes, ...keyRoutes, metadataRoute]
  app.get('/openapi.json', async () =>
    jsonResponse(200, await openApiDocument(all, { title: 'Ottla Schema Registry' })),
  )
  for (const route of all) {
    // Paths may begin with a context: `/contexts/.shop/subjects`.
    const paths = [route.path, `/contexts/:context${route.path === '/' ? '' : route.path}`]
    app.on(route.method, paths, async (c) => {
      const type = responseType(c.req.header('accept'))
      const principal = c.get('user')?.principal ?? c.env.principal ?? ''
      const cpu = cpuQuotas.of(principal)
      // A request with a ticket has already been authorized and audited by the forwarding registry.
      const check = (body: Buffer): Promise<EnforcementPermission> => {
        const call = callOf(c, { registry, cpu }, route, body)
        if (route.changes === true) {
          c.env.onChange?.(
            `${route.method} ${route.path}`,
            'SUBJECT',
            route.subjects?.(call)[0] ?? call.path['subject'],
          )
        }
        return authorize(c.env.rights ?? ALL_RIGHTS, route, call)
      }
      if (route.needsCatchUp?.(callOf(c, { registry, cpu }, route, Buffer.alloc(0))) === true) await registry.catchUp()
      let enforcing = c.get('user')?.enforcing
      if (route.hasSubjectInBody !== true) enforcing ??= await check(Buffer.alloc(0))
      const bytes = route.method === 'GET' ? Buffer.alloc(0) : await readBody(c.env)
      enforcing ??= await cpu.run(() => check(bytes))
      const runLocally = async (): Promise<Response> => {
        const result = await cpu.run(() => route.run({ ...callOf(c, { registry, cpu }, route, bytes), enforcing }))
        if (result === undefined) return new Response(null, { status: 204 })
        return respond(200, type, result instanceof PlainText ? result.text : cpu.measure(() => JSON.stringify(result)))
      }
      if (route.changes !== true) return await runLocally()
      return await peers.election.change(runLocally, async (primary) => {
        const { status, text } = await forwardToPrimary(peers, primary, c.req.raw, bytes, { principal, enforcing })
        // Read-your-writes: the client may query this registry next.
        await registry.catchUp()
        return status === 204 ? new Response(null, { status }) : respond(status, type, text)
      })
    })
  }
  return app
}

function onError(error: Error, path: string): Response {
  const { status, code, message } = failureOf(error)
  const body = path.startsWith(APICURIO_PATH)
    ? { status, title: message, detail: message }
    : { error_code: code, message }
  return respond(status, ERROR_MEDIA_TYPE, JSON.stringify(body))
}

function callOf(
  { req }: Context<Bindings, Sender>,
  { registry, cpu }: Pick<Call, 'registry' | 'cpu'>,
  { isText }: Route,
  bytes: Buffer,
): Call {
  const given: Call['path'] = req.param()
  const context = given['context']?.replaceAll(':', '') ?? DEFAULT_CONTEXT
  const { subject } = given
  const path = { ...given, context, ...(subject === undefined ? {} : { subject: qualifySubject(context, subject) }) }
  const query = new URL(req.url).searchParams
  if (query.has('subject')) query.set('subject', qualifySubject(context, query.get('subject')!))
  return {
    registry,
    cpu,
    path,
    query,
    enforcing: 'none',
    body: isText === true ? bytes.toString() : jsonOf(bytes, req.header('content-type')),
  }
}

function jsonOf(bytes: Buffer, contentType: string | undefined): unknown {
  return bytes.length === 0 ? undefined : parseJsonBody(bodyText(bytes, contentType))
}

function failureOf(error: unknown): { status: number; code: number; message: string } {
  if (error instanceof HttpError) return { status: error.status, code: error.status, message: error.message }
  if (error instanceof RegistryError) return { status: error.status, code: error.code, message: error.message }
  const message = error instanceof Error ? error.message : String(error)
  const isTimeout = error instanceof KafkaError && error.code === 'REQUEST_TIMED_OUT'
  return { status: 500, code: isTimeout ? 50002 : 50001, message }
}
