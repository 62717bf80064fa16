/**
 * Logins for `ottla registry` and `ottla connect start`. Their users are those of the cluster: the service logs in to the cluster with their name and password.
 * Who may read the topic of the service may read from the service, and who may write the topic may change things.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { anyBroker, Kafka, KafkaError, type KafkaOptions } from '@ottla/client'
import { createMetadataRequestTopic, MetadataRequestType } from '@ottla/protocol'
import { HttpLogin, type HttpUser, NodeClock, NodeRandom } from '@ottla/server'

export interface ServiceUser extends HttpUser {
  readonly mayRead: boolean
  readonly mayChange: boolean
}

/** The first version of Metadata that contains permissions. */
const WITH_PERMISSIONS = 8
/** The bits of Kafka's operations. */
const READ = 1 << 3
const WRITE = 1 << 4

export class ServiceLogin {
  /** The ACLs of this topic decide. */
  readonly topic: string
  readonly #login: HttpLogin<ServiceUser>

  private constructor(options: KafkaOptions, sasl: PasswordOptions, topic: string) {
    this.topic = topic
    this.#login = new HttpLogin({
      find: async (username, password) => await userOf({ ...options, sasl: { ...sasl, username, password } }, topic),
      clock: new NodeClock(),
      random: new NodeRandom(),
    })
  }

  /** Returns null if the users of the cluster have no passwords. */
  static for(options: KafkaOptions, topic: string): ServiceLogin | null {
    const { sasl } = options
    return sasl !== undefined && 'password' in sasl ? new ServiceLogin(options, sasl, topic) : null
  }

  /** Resolves to the user who has sent the request. Resolves to null after it has refused the request. */
  async userOf(request: IncomingMessage, response: ServerResponse): Promise<ServiceUser | null> {
    return await this.#login.userOf(request, response)
  }

  close(): void {
    this.#login.close()
  }
}

type PasswordOptions = Extract<NonNullable<KafkaOptions['sasl']>, { readonly password: string }>

/** Resolves to null if the cluster does not accept the password. */
async function userOf(options: KafkaOptions, topic: string): Promise<ServiceUser | null> {
  const kafka = new Kafka(options)
  try {
    const body = MetadataRequestType.create({
      topics: [createMetadataRequestTopic({ name: topic })],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    })
    const type = { ...MetadataRequestType, minVersion: WITH_PERMISSIONS }
    const { topics } = await kafka.engine.attempt(type, body, anyBroker)
    const operations = Math.max(0, topics[0]?.topicAuthorizedOperations ?? 0)
    const { username } = options.sasl as PasswordOptions
    return {
      principal: `User:${username}`,
      mayRead: (operations & READ) !== 0,
      mayChange: (operations & WRITE) !== 0,
    }
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'SASL_AUTHENTICATION_FAILED') return null
    throw error
  } finally {
    await kafka.close()
  }
}
