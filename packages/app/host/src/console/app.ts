/** Checks the login of a request, and passes it to the console of its user. */
import type { Logger } from '@ottla/base'
import { type App, createApp, HttpError, respond } from '@ottla/http'
import type { Exchange } from '@ottla/http/light'
import type { KafkaNode } from '@ottla/server'
import { type NodeLogin, starting } from '../login/node-login.ts'
import { addSessionRoutes } from '../login/session-routes.ts'
import type { Sender } from './user-consoles.ts'

interface Options {
  readonly logger: Logger
  readonly login: NodeLogin | null
  readonly node: () => KafkaNode | null
  /** Passes the request to the process of the console. `sender` is null for a page. */
  readonly serve: (exchange: Exchange, sender: Sender | null) => Promise<Response>
}

export function nodeConsoleApp({ logger, login, node, serve }: Options): App {
  const app = createApp()
  app.onError((error, { req, env }) => {
    const status = error instanceof HttpError ? error.status : 500
    if (status < 500) return respond(status, 'text/plain', `${error.message}\n`)
    // A browser cancels its requests when the user opens another page.
    if (!env.outgoing.destroyed)
      logger.log('error', 'console: a request has failed', { path: req.path, error: error.message })
    return respond(status, 'text/plain', 'the request has failed; the log of the broker says why\n')
  })
  app.use(async (_, next) => (node() === null ? starting() : (login?.unavailable() ?? (await next()))))
  if (login === null) {
    app.all('*', ({ env }) => serve(env, { user: null, host: env.incoming.socket.remoteAddress ?? '' }))
    return app
  }
  addSessionRoutes(app, login.sessions)
  app.all('/api/*', async ({ env }) => {
    const user = await login.sessions.userOf(env.incoming)
    if (user instanceof Response) return user
    const rights = {
      maySeeCluster: login.maySeeCluster(user, env.incoming),
      isAdministrator: login.isAdministrator(user, env.incoming),
    }
    return await serve(env, { user, rights, host: login.sessions.clientHostOf(env.incoming) })
  })
  // The pages contain no data. Without a user, they ask for the name and the password.
  app.all('*', ({ env }) => serve(env, null))
  return app
}
