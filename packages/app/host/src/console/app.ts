/** Authenticates a request, and passes it to the console of its user. */

import type { Clock, Logger } from '@ottla/base'
import { type App, type Context, createApp, HttpError, respond } from '@ottla/http'
import type { Exchange } from '@ottla/http/light'
import type { KafkaNode, KnownUser } from '@ottla/server'
import { type NodeLogin, startingResponse, tokenClaims } from '../login/node-login.ts'
import { SingleSignOn } from '../login/oidc/single-sign-on.ts'
import { protectedConsole } from '../login/protected-app.ts'
import type { Sender } from './user-consoles.ts'

interface Options {
  readonly clock: Clock
  readonly logger: Logger
  readonly login: NodeLogin | null
  readonly node: () => KafkaNode | null
  readonly displayNameOf: (user: KnownUser) => string | undefined
  /** Forwards the request to the console process. `sender` is null for static pages. */
  readonly serve: (exchange: Exchange, sender: Sender | null) => Promise<Response>
}

export function nodeConsoleApp({ clock, logger, login, node, displayNameOf, serve }: Options): App {
  const app = createApp()
  const onError = (error: Error, { req, env }: Pick<Context, 'req' | 'env'>): Response => {
    const status = error instanceof HttpError ? error.status : 500
    if (status < 500) return respond(status, 'text/plain', `${error.message}\n`)
    // A browser cancels its requests when the user opens another page.
    if (!env.outgoing.destroyed) {
      logger.log('error', 'console: a request failed', { path: req.path, error: error.message })
    }
    return respond(status, 'text/plain', 'the request failed; see the broker log for details\n')
  }
  app.onError(onError)
  app.use(async (_, next) => (node() === null ? startingResponse() : (login?.unavailable() ?? (await next()))))
  if (login === null) {
    app.all('*', ({ env }) => serve(env, { user: null, host: env.incoming.socket.remoteAddress ?? '' }))
    return app
  }
  const { authenticator, oidc } = login
  const singleSignOn =
    oidc && new SingleSignOn({ settings: oidc, path: '', authenticator, claimsOf: tokenClaims, clock, logger })
  const forward = (c: Pick<Context, 'req' | 'env'>, sender: Sender | null): Promise<Response> =>
    serve(c.env, sender).catch((error: Error) => onError(error, c))
  // The broker audits what the console does for a user.
  const secured = protectedConsole(authenticator, null, singleSignOn, () => node()?.users?.acceptsPasswords === true)
  secured.all('/api/*', (c) => {
    const user = c.get('user')
    const { incoming } = c.env
    const rights = {
      maySeeCluster: login.maySeeCluster(user, incoming),
      isAdministrator: login.isAdministrator(user, incoming),
    }
    const person = { principal: user.principal, displayName: displayNameOf(user), role: user.role ?? null }
    return forward(c, { user, person, rights, host: authenticator.addressOf(incoming) })
  })
  secured.all('*', (c) => forward(c, null))
  return app.all('*', ({ req, env }) => secured.fetch(req.raw, env))
}
