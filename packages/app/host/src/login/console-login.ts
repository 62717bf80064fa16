/** The login of `ottla console`. It acts with the credentials of the person who has started it, so other people on the machine must stay out. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Clock } from '@ottla/base'
import type { KafkaOptions } from '@ottla/client'
import { NodeRandom } from '@ottla/server'
import { HttpLogin, SESSION_PATH } from './http-login.ts'
import { findAmong, type ServiceUser } from './listed-users.ts'

export class ConsoleLogin {
  readonly principal: string
  /** Tells the person how to log in. */
  readonly advice: string
  readonly #login: HttpLogin<ServiceUser>

  constructor({ sasl }: KafkaOptions, clock: Clock) {
    const random = new NodeRandom()
    const own = sasl !== undefined && 'password' in sasl ? sasl : null
    const name = own?.username ?? 'console'
    const password = own?.password ?? random.bytes(18).toString('base64url')
    this.principal = `User:${name}`
    this.advice = `log in as ${name} with the password ${own === null ? password : 'of this user'}`
    this.#login = new HttpLogin({ find: findAmong([{ name, password, mayChange: true }], clock), clock, random })
  }

  /** Resolves to false after it has answered the request itself. The pages contain no data, so only the API needs the login. */
  async admits(request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    const path = request.url!.split('?')[0]!
    if (path !== SESSION_PATH)
      return !path.startsWith('/api/') || (await this.#login.userOf(request, response)) !== null
    await this.#login.answer(request, response)
    return false
  }

  close(): void {
    this.#login.close()
  }
}
