/**
 * An administrator changes SCRAM credentials and ACLs, while the users log in to every broker. Each user's access
 * changes only once, so a delayed duplicate of a request cannot undo another change.
 */
import { sleep } from '@ottla/base'
import { type Admin, KafkaError, type NewAcl } from '@ottla/client'
import { ClientProcess } from '../client/client-process.ts'
import type { History, Outcome } from '../history.ts'
import { hostsOf, SASL_PORT } from '../shapes.ts'
import type { World } from '../world.ts'
import type { ExtraLoad } from './extra-load.ts'

/** The other workloads and the nodes are anonymous. A broker that lacked its ACLs would admit everyone. */
export const ACCESS_CONTROL_CONFIG: Readonly<Record<string, string>> = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'allow.everyone.if.no.acl.found': 'true',
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
}

const LOGIN = { mechanism: 'scram-sha-256', password: 'original' } as const
const CREDENTIAL = { ...LOGIN, iterations: 4096 }
const REFUSALS: ReadonlySet<string> = new Set(['SASL_AUTHENTICATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED'])
const CALL_TIMEOUT_MS = 1500
const VISITOR_PREFIX = 'visitor-of-'
const PROPAGATION_MS = 2000
const RETRY_BACKOFF_MS = 200

const grantOf = (user: string): NewAcl => ({
  resource: 'cluster',
  name: 'kafka-cluster',
  principal: `User:${user}`,
  operation: 'describe',
})

const CHANGES = {
  created: (admin, user) => admin.users.setPassword(user, CREDENTIAL),
  granted: (admin, user) => admin.acls.create(grantOf(user)),
  revoked: (admin, user) => admin.acls.delete(grantOf(user)),
  denied: (admin, user) => admin.acls.create({ ...grantOf(user), permission: 'deny' }),
  deleted: (admin, user) => admin.users.delete(user, LOGIN.mechanism),
  rotated: (admin, user) => admin.users.setPassword(user, { ...CREDENTIAL, password: 'rotated' }),
} satisfies Record<string, (admin: Admin, user: string) => Promise<unknown>>

interface User {
  readonly name: string
  readonly change: keyof typeof CHANGES
}

const USERS: readonly User[] = [1, 2, 3].flatMap((round) =>
  (Object.keys(CHANGES) as User['change'][]).map((change) => ({ name: `${change}-${round}`, change })),
)

export class AccessControlWorkload implements ExtraLoad {
  readonly #world: World
  readonly #history: History
  readonly #thinkMs: number
  readonly #admin: Admin
  #logins = 0
  #isFinished = false

  constructor(world: World, history: History, thinkMs: number) {
    this.#world = world
    this.#history = history
    this.#thinkMs = thinkMs
    this.#admin = new ClientProcess(world, 'security-admin').kafka.admin()
  }

  async prepare(): Promise<void> {
    // Each visitor reaches only one broker, so that every decision can be attributed.
    this.#world.network.partition((from, to) => from.startsWith(VISITOR_PREFIX) && from !== VISITOR_PREFIX + to)
    for (const { name, change } of USERS) {
      if (change !== 'created') await CHANGES.created(this.#admin, name)
      if (change !== 'granted') await CHANGES.granted(this.#admin, name)
    }
    await sleep(this.#world.clock, PROPAGATION_MS)
  }

  async run(): Promise<void> {
    await Promise.all([this.#changeAll(), ...hostsOf(this.#world.shape, 'broker').map((host) => this.#visit(host))])
  }

  finish(): void {
    this.#isFinished = true
  }

  async readAll(): Promise<void> {
    for (const host of hostsOf(this.#world.shape, 'broker')) {
      for (const user of USERS) {
        while ((await this.#access(host, user, true)) === 'unknown') await sleep(this.#world.clock, RETRY_BACKOFF_MS)
      }
    }
  }

  async #changeAll(): Promise<void> {
    const random = this.#world.random.fork('access changes')
    for (const user of USERS) {
      await sleep(this.#world.clock, random.float() * 10 * this.#thinkMs)
      if (this.#isFinished) return
      const op = this.#history.begin('security-admin', { kind: 'access-change', user: user.name })
      this.#history.end(op, await this.#change(user))
    }
  }

  async #change({ name, change }: User): Promise<Outcome> {
    while (!this.#isFinished) {
      try {
        await CHANGES[change](this.#admin, name)
        return 'ok'
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        // An earlier attempt has deleted the user.
        if (error.code === 'RESOURCE_NOT_FOUND') return 'ok'
        await sleep(this.#world.clock, RETRY_BACKOFF_MS)
      }
    }
    return 'unknown'
  }

  async #visit(host: string): Promise<void> {
    const random = this.#world.random.fork(`logins at ${host}`)
    while (!this.#isFinished) {
      await this.#access(host, random.pick(USERS), false)
      await sleep(this.#world.clock, RETRY_BACKOFF_MS + random.float() * this.#thinkMs)
    }
  }

  async #access(host: string, { name, change }: User, isFinal: boolean): Promise<Outcome> {
    const machine = VISITOR_PREFIX + host
    const hadAccess = change !== 'created' && change !== 'granted'
    const op = this.#history.begin(machine, { kind: 'access', user: name, hadAccess, isFinal })
    op.broker = host
    const options = {
      brokers: [`${host}:${SASL_PORT}`],
      sasl: { ...LOGIN, username: name },
      callTimeoutMs: CALL_TIMEOUT_MS,
    }
    const process = new ClientProcess(this.#world, machine, this.#logins++, options)
    try {
      await process.kafka.admin().acls.list({ principal: `User:${name}` })
      this.#history.end(op, 'ok')
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      this.#history.end(op, REFUSALS.has(error.code) ? 'refused' : 'unknown', error.code)
    }
    process.kill()
    return op.outcome
  }
}
