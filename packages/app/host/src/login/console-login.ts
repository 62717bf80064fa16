/**
 * The login of `ottla console`. It acts with the credentials of the person who has started it, so other people on the
 * machine must stay out.
 */

import type { Clock } from '@ottla/base'
import type { KafkaOptions } from '@ottla/client'
import { type App, createApp } from '@ottla/http'
import { NodeRandom } from '@ottla/server'
import type { Served } from '../http/server.ts'
import { HttpLogin } from './http-login.ts'
import { findAmong, type ServiceUser } from './listed-users.ts'
import { addSessionRoutes } from './session-routes.ts'

export class ConsoleLogin {
  readonly principal: string
  /** Tells the person how to log in. */
  readonly advice: string
  readonly #login: HttpLogin<ServiceUser>

  /** `path` is where the browser sees this console. */
  constructor({ sasl }: KafkaOptions, clock: Clock, path: string) {
    const random = new NodeRandom()
    const own = sasl !== undefined && 'password' in sasl ? sasl : null
    const name = own?.username ?? 'console'
    const password = own?.password ?? random.bytes(18).toString('base64url')
    this.principal = `User:${name}`
    this.advice = `log in as ${name} with the password ${own === null ? password : 'of this user'}`
    this.#login = new HttpLogin({ find: findAmong([{ name, password, mayChange: true }]), clock, random, path })
  }

  /** Returns the console behind the login. The pages contain no data, so only the API needs it. */
  protect(shown: Served): App {
    const app = createApp()
    addSessionRoutes(app, this.#login)
    app.use('/api/*', async ({ env }, next) => {
      const user = await this.#login.userOf(env.incoming)
      return user instanceof Response ? user : await next()
    })
    app.all('*', ({ req, env }) => shown.fetch(req.raw, env))
    return app
  }

  close(): void {
    this.#login.close()
  }
}
