/**
 * Logins for `ottla registry` and `ottla connect start`. Their users are those of the cluster: the service logs in to
 * the cluster with their name and password. Who may read the topic of the service may read from the service, and who
 * may write the topic may change things. A cluster that knows its clients by their certificates cannot check passwords.
 * Then the users are in a file.
 */
import type { IncomingMessage } from 'node:http'
import type { IpNetwork } from '@ottla/base'
import { Kafka, KafkaError, type KafkaOptions } from '@ottla/client'
import { rightsOfTopics, type TopicRights, topicRights } from '@ottla/client/internal'
import { AuditLog } from '@ottla/dispatch'
import { lineLogger, NodeClock, NodeRandom, networksOf } from '@ottla/server'
import { CliError } from '../process/cli-error.ts'
import type { Auditor } from '../services/with-audit.ts'
import { HttpLogin } from './http-login.ts'
import { type FindUser, findAmong, hasCredentials, readUsers, type ServiceUser } from './listed-users.ts'

export class ServiceLogin {
  /** The ACLs of this topic decide. null if the users are in a file. */
  readonly #topic: string | null
  readonly #login: HttpLogin<ServiceUser>
  readonly #audit: AuditLog

  /** A failed login names only users in `known`, because people sometimes type their password as the name. */
  private constructor(find: FindUser, known: Set<string>, topic: string | null, proxies: readonly IpNetwork[]) {
    this.#topic = topic
    const clock = new NodeClock()
    const logger = lineLogger(clock, 'info', (line) => process.stderr.write(line)).child('audit')
    this.#audit = new AuditLog({ clock, logger })
    this.#login = new HttpLogin({
      find: async (name, password, host) => {
        const user = await find(name, password, host)
        if (user !== null) known.add(name)
        else this.#audit.loginFailed('HTTP', known.has(name) ? name : null, host, 'the name or the password is wrong')
        return user
      },
      trustedProxies: () => proxies,
      audit: () => this.#audit,
      clock,
      random: new NodeRandom(),
    })
  }

  /**
   * Resolves to null if the service itself needs no credentials. Rejects with CliError if it has some, and cannot check
   * those of its users.
   */
  static async for(
    options: KafkaOptions,
    topic: string,
    usersFile?: string,
    trustedProxies?: string,
  ): Promise<ServiceLogin | null> {
    const proxies = networksOf('--trusted-proxies', trustedProxies)
    if (usersFile !== undefined) {
      const users = await readUsers(usersFile)
      return new ServiceLogin(findAmong(users), new Set(users.map(({ name }) => name)), null, proxies)
    }
    if (!hasCredentials(options)) return null
    const { sasl } = options
    if (sasl === undefined || !('password' in sasl)) {
      throw new CliError(
        'the cluster knows this service by its certificate, and everybody who reaches its port would have its permissions: write a line NAME=PASSWORD for each user into a file, and name it with --users',
        { exitCode: 2 },
      )
    }
    const find: FindUser = (username, password) => userOf({ ...options, sasl: { ...sasl, username, password } }, topic)
    return new ServiceLogin(find, new Set(), topic, proxies)
  }

  /** Records the events of a request in the log of this process. */
  auditor({ principal }: Pick<ServiceUser, 'principal'>, request: IncomingMessage): Auditor {
    return { principal, host: this.#login.clientHostOf(request), record: (facts) => this.#audit.record(facts) }
  }

  /** Says why the user may not do something. */
  refusal({ principal }: ServiceUser, operation: 'READ' | 'WRITE'): string {
    if (this.#topic === null) return `${principal} may only read, because the file of the users says so`
    return `${principal} needs the permission ${operation} for the topic ${this.#topic}`
  }

  /** Resolves to the user who has sent the request, or to the response that refuses it. */
  async userOf(request: IncomingMessage): Promise<ServiceUser | Response> {
    return await this.#login.userOf(request)
  }

  close(): void {
    this.#login.close()
    this.#audit.flush()
  }
}

/** Asks the cluster what a user may do with these topics. Rejects with a KafkaError. */
export async function rightsOf(client: KafkaOptions, topics: readonly string[]): Promise<TopicRights[]> {
  await using kafka = new Kafka(client)
  return await rightsOfTopics(kafka.engine, topics)
}

type PasswordOptions = Extract<NonNullable<KafkaOptions['sasl']>, { readonly password: string }>

/** Resolves to null if the cluster does not accept the password. */
async function userOf(options: KafkaOptions, topic: string): Promise<ServiceUser | null> {
  const kafka = new Kafka(options)
  try {
    const { mayRead, mayWrite } = await topicRights(kafka.engine, topic)
    const { username } = options.sasl as PasswordOptions
    return { principal: `User:${username}`, mayRead, mayChange: mayWrite, client: options }
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'SASL_AUTHENTICATION_FAILED') return null
    throw error
  } finally {
    await kafka.close()
  }
}
