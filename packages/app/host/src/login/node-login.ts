/** Who may use the HTTP port of a node whose clients do not all have the same rights. */

import type { IncomingMessage } from 'node:http'
import type { Clock, Random } from '@ottla/base'
import { respond } from '@ottla/http/light'
import { type KafkaNode, type KnownUser, nodeSettingsOf } from '@ottla/server'
import { HttpLogin } from './http-login.ts'

export class NodeLogin {
  readonly sessions: HttpLogin<KnownUser>
  readonly #node: () => KafkaNode | null

  /** `node` returns null while the node starts. `ended` is called when the session of a user ends. */
  constructor(node: () => KafkaNode | null, ended: (user: KnownUser) => void, clock: Clock, random: Random) {
    this.#node = node
    this.sessions = new HttpLogin({
      find: async (name, password, host) => (await node()?.users?.find(name, password, host)) ?? null,
      isDeleted: (user) => node()?.users?.isDeleted(user) === true,
      trustedProxies: () => {
        const config = node()?.config
        return config === undefined ? [] : nodeSettingsOf(config).trustedProxies
      },
      ended,
      audit: () => node()?.audit ?? null,
      clock,
      random,
    })
  }

  /** Resolves to the refusal, or to null if the sender may read the metrics. */
  readonly checkReader = async (request: IncomingMessage): Promise<Response | null> => {
    const user = this.unavailable() ?? (await this.sessions.userOf(request))
    if (user instanceof Response) return user
    if (this.maySeeCluster(user, request)) return null
    const name = user.principal.replace(/^User:/, '')
    const command = `npx ottla acl add describe --user ${name} --cluster --config client.properties`
    const text = `${name} needs the permission DESCRIBE for the cluster. An administrator can add it:\n\n  ${command}\n`
    return respond(403, TEXT, text)
  }

  maySeeCluster(user: KnownUser, request: IncomingMessage): boolean {
    return this.#node()?.users?.maySeeCluster(user, this.sessions.clientHostOf(request)) === true
  }

  isAdministrator(user: KnownUser, request: IncomingMessage): boolean {
    return this.#node()?.users?.isAdministrator(user, this.sessions.clientHostOf(request)) === true
  }

  /** Returns the response that says why nobody can log in, or null. */
  unavailable(): Response | null {
    const node = this.#node()
    if (node === null) return starting()
    return node.users === null ? respond(403, TEXT, NO_PASSWORDS) : null
  }

  close(): void {
    this.sessions.close()
  }
}

export function starting(): Response {
  return respond(503, TEXT, 'starting\n', { 'retry-after': '1' })
}

const TEXT = 'text/plain; charset=utf-8'

const NO_PASSWORDS = `The users of this broker have no passwords, so nobody can log in here.

To open the console with your own permissions, write the settings of your client to client.properties, and run:

  npx ottla console --config client.properties
`
