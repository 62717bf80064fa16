import type { RequestListener } from 'node:http'
import { getRequestListener, type HttpBindings } from '@hono/node-server'
import { Hono, type Context as HonoContext, type MiddlewareHandler } from 'hono'
import { methodNotAllowed } from 'hono/method-not-allowed'
import { HttpError } from './http-error.ts'

/**
 * `B` is what the caller of `fetch` passes in besides Node's request and response, such as the user's permissions. `U`
 * is the user that the `authenticate` middleware provides.
 */
type Env<B, U> = { Bindings: HttpBindings & AuditBindings & B; Variables: { user: U } }
export type App<B = object, U = unknown> = Hono<Env<B, U>>
export type Context<B = object, U = unknown> = HonoContext<Env<B, U>>
export type Middleware<U> = MiddlewareHandler<Env<object, U>>

interface AuditBindings {
  /**
   * Set by the `audit` middleware. A route calls it before it attempts a change. If the change can still fail after the
   * status was sent, `outcome` must resolve to the error code, or to null.
   */
  onChange?: (
    api: string,
    resourceType: string,
    resourceName: string | undefined,
    outcome?: Promise<string | null>,
  ) => void
}

/**
 * An app that ignores a trailing slash. Routes see the path still encoded, so a name can contain `/`, `%` or a newline.
 */
export function createApp<B = object, U = unknown>(): App<B, U> {
  return new Hono<Env<B, U>>({ getPath: ({ url }) => new URL(url).pathname.replace(/(?<=.)\/$/, '') })
}

interface ApiOptions {
  /** Builds the response for every error, including unknown paths and methods. */
  readonly onError: (error: Error, path: string) => Response
  /** The messages of 404 and 405. Default: those of Java's servers. */
  readonly notFound?: string
  readonly notAllowed?: string
}

/** An app that refuses unknown paths with 404, unknown methods with 405, and paths that cannot be decoded with 400. */
export function createApi<B = object, U = unknown>(options: ApiOptions): App<B, U> {
  const { onError, notFound = 'HTTP 404 Not Found', notAllowed = 'HTTP 405 Method Not Allowed' } = options
  const app = createApp<B, U>()
  app.use(methodNotAllowed({ app, onMethodNotAllowed: (c) => onError(new HttpError(405, notAllowed), c.req.path) }))
  app.use(checkPath)
  app.notFound((c) => onError(new HttpError(404, notFound), c.req.path))
  app.onError((error, c) => onError(error, c.req.path))
  return app
}

/** Hono passes undecodable parameters through, so two different paths could name the same resource. */
export const checkPath: MiddlewareHandler = async (c, next) => {
  for (const part of c.req.path.includes('%') ? c.req.path.split('/') : []) {
    try {
      decodeURIComponent(part)
    } catch {
      throw new HttpError(400, `invalid path segment "${part}"`)
    }
  }
  await next()
}

/** An authenticated, forwarded response has more `close` listeners than the 10 that Node allows without a warning. */
const MAX_RESPONSE_LISTENERS = 20

/** Returns a request listener for Node's `createServer`. */
export function toRequestListener(app: Pick<App, 'fetch'>): RequestListener {
  const listener = getRequestListener((request, env) => app.fetch(request, env), {
    // The process may also run connectors and other code of the user, which expects Node's `Request` and `Response`.
    overrideGlobalObjects: false,
    // Health probes with HTTP/1.0 send no host.
    hostname: 'localhost',
  })
  return (incoming, outgoing) => {
    outgoing.setMaxListeners(MAX_RESPONSE_LISTENERS)
    // The adapter rejects if even its error response cannot be written. Unhandled, that would end the process.
    listener(incoming, outgoing).catch(() => outgoing.destroy())
  }
}
