/** Who may use the HTTP port of a node whose clients do not all have the same rights. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Clock, Random } from '@ottla/base'
import type { KafkaNode, KnownUser } from '@ottla/server'
import { clientHostOf, HttpLogin } from './http-login.ts'

export class NodeLogin {
  readonly #node: () => KafkaNode | null
  readonly #login: HttpLogin<KnownUser>

  /** `node` returns null while the node starts. `ended` is called when the session of a user ends. */
  constructor(node: () => KafkaNode | null, ended: (user: KnownUser) => void, clock: Clock, random: Random) {
    this.#node = node
    this.#login = new HttpLogin({
      find: async (name, password, host) => (await node()?.users?.find(name, password, host)) ?? null,
      ended,
      clock,
      random,
    })
  }

  /** Answers `SESSION_PATH`. */
  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.canLogIn(response)) await this.#login.answer(request, response)
  }

  /** Resolves to the user who has sent the request. Resolves to null after it has refused the request. */
  async userOf(request: IncomingMessage, response: ServerResponse): Promise<KnownUser | null> {
    return this.canLogIn(response) ? await this.#login.userOf(request, response) : null
  }

  /** Resolves to true if the sender may read the metrics. Otherwise it has refused the request. */
  readonly mayRead = async (request: IncomingMessage, response: ServerResponse): Promise<boolean> => {
    const user = await this.userOf(request, response)
    if (user === null) return false
    if (this.maySeeCluster(user, request)) return true
    const name = user.principal.replace(/^User:/, '')
    const command = `npx ottla acl add describe --user ${name} --cluster --config client.properties`
    const text = `${name} needs the permission DESCRIBE for the cluster. An administrator can add it:\n\n  ${command}\n`
    response.writeHead(403, TEXT).end(text)
    return false
  }

  maySeeCluster(user: KnownUser, request: IncomingMessage): boolean {
    return this.#node()?.users?.maySeeCluster(user, clientHostOf(request)) === true
  }

  isAdministrator(user: KnownUser, request: IncomingMessage): boolean {
    return this.#node()?.users?.isAdministrator(user, clientHostOf(request)) === true
  }

  /** Returns false after it has refused the request. */
  canLogIn(response: ServerResponse): boolean {
    const node = this.#node()
    if (node === null) response.writeHead(503, { ...TEXT, 'retry-after': '1' }).end('starting\n')
    else if (node.users === null) response.writeHead(403, TEXT).end(NO_PASSWORDS)
    return node !== null && node.users !== null
  }

  close(): void {
    this.#login.close()
  }
}

const TEXT = { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' }

const NO_PASSWORDS = `The users of this broker have no passwords, so nobody can log in here.

To open the console with your own rights, write the settings of your client to client.properties, and run:

  npx ottla console --config client.properties
`
