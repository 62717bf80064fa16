/** Checks the login of a request, and passes it to the console of its user. */
import type { ServerResponse } from 'node:http'
import type { Logger } from '@ottla/base'
import { type Console, sendPage } from '@ottla/console'
import { type App, createApp, respond } from '@ottla/http'
import type { KafkaNode, KnownUser } from '@ottla/server'
import { type NodeLogin, starting } from '../login/node-login.ts'
import { addSessionRoutes } from '../login/session-routes.ts'

interface Options {
  readonly logger: Logger
  readonly login: NodeLogin | null
  readonly node: () => KafkaNode | null
  readonly consoleOf: (user: KnownUser | null, node: KafkaNode, response: ServerResponse) => Promise<Console>
}

export function nodeConsoleApp({ logger, login, node, consoleOf }: Options): App {
  const app = createApp()
  app.onError((error, { req }) => {
    logger.log('error', 'console: a request has failed', { path: req.path, error: error.message })
    return respond(500, 'text/plain', 'the request has failed; the log of the broker says why\n')
  })
  app.use(async (_, next) => (node() === null ? starting() : (login?.unavailable() ?? (await next()))))
  if (login === null) {
    app.all('*', async ({ req, env }) => await (await consoleOf(null, node()!, env.outgoing)).app.fetch(req.raw, env))
    return app
  }
  addSessionRoutes(app, login.sessions)
  app.all('/api/*', async ({ req, env }) => {
    const user = await login.sessions.userOf(env.incoming)
    if (user instanceof Response) return user
    const opened = await consoleOf(user, node()!, env.outgoing)
    const rights = {
      maySeeCluster: login.maySeeCluster(user, env.incoming),
      isAdministrator: login.isAdministrator(user, env.incoming),
    }
    return await opened.app.fetch(req.raw, { ...env, rights })
  })
  // The pages contain no data. Without a user, they ask for the name and the password.
  app.all('*', ({ req }) => sendPage(req.path))
  return app
}
