import { option } from '@ottla/base'
import {
  AlterUserScramCredentialsRequestType,
  DescribeUserScramCredentialsRequestType,
  ErrorCode,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { anyBroker, controller } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { CALL_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, Outcomes } from './partial.ts'

const MECHANISMS = { 'scram-sha-256': 1, 'scram-sha-512': 2 } as const

export interface ScramCredential {
  readonly mechanism: keyof typeof MECHANISMS
  readonly iterations: number
}

export interface ScramUser {
  readonly name: string
  readonly credentials: readonly ScramCredential[]
}

export interface NewPassword {
  readonly password: string
  /** Default `scram-sha-512`. */
  readonly mechanism?: keyof typeof MECHANISMS
  /**
   * Default 8192, at least 4096. A larger number makes it harder to guess the password, but connecting takes longer.
   */
  readonly iterations?: number
}

const SALT_BYTES = 24

/**
 * Users for SCRAM (KIP-554). Brokers store only credentials that are computed from the passwords. Passwords are never
 * sent.
 */
export class Users {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Returns the users with SCRAM credentials, without their passwords. Throws a KafkaError, for example
   * CLUSTER_AUTHORIZATION_FAILED.
   */
  async list(options: AdminCallOptions = {}): Promise<ScramUser[]> {
    checkOptions('`users.list`', options, CALL_OPTIONS)
    const type = DescribeUserScramCredentialsRequestType
    const { results } = await this.#engine.call(type, type.create({ users: null }), anyBroker, options)
    return results.map(({ user, credentialInfos }) => ({
      name: user,
      credentials: credentialInfos.map(({ mechanism, iterations }) => ({
        mechanism: mechanism === MECHANISMS['scram-sha-256'] ? 'scram-sha-256' : 'scram-sha-512',
        iterations,
      })),
    }))
  }

  /** Creates the user, or changes the password. Throws a KafkaError, for example UNACCEPTABLE_CREDENTIAL. */
  async setPassword(name: string, credential: NewPassword, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`users.setPassword`', options, CALL_OPTIONS)
    checkOptions('a password', credential, {
      password: option.required(option.string),
      mechanism: option.oneOf(...Object.keys(MECHANISMS)),
      iterations: option.number,
    })
    const { password, mechanism = 'scram-sha-512', iterations = 8192 } = credential
    const { cryptography, random } = this.#engine.world
    const salt = random.bytes(SALT_BYTES)
    const algorithm = mechanism === 'scram-sha-256' ? 'sha256' : 'sha512'
    const saltedPassword = await cryptography.pbkdf2(algorithm, Buffer.from(password), salt, iterations)
    const upsertion = { name, mechanism: MECHANISMS[mechanism], iterations, salt, saltedPassword, unknownTags: null }
    await this.#alter({ upsertions: [upsertion] }, options)
  }

  /**
   * Deletes the credential for one mechanism. This deletes the user if there is no other credential. Throws a
   * KafkaError, for example RESOURCE_NOT_FOUND.
   */
  async delete(name: string, mechanism: ScramCredential['mechanism'], options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`users.delete`', options, CALL_OPTIONS)
    await this.#alter({ deletions: [{ name, mechanism: MECHANISMS[mechanism], unknownTags: null }] }, options)
  }

  async #alter(
    change: Parameters<typeof AlterUserScramCredentialsRequestType.create>[0],
    options: AdminCallOptions,
  ): Promise<void> {
    const type = AlterUserScramCredentialsRequestType
    const { results } = await this.#engine.call(type, type.create(change), controller, {
      ...options,
      errorOf: (response) =>
        response.results.some(({ errorCode }) => errorCode === ErrorCode.NOT_CONTROLLER) ? ErrorCode.NOT_CONTROLLER : 0,
    })
    const outcomes = new Outcomes<string>()
    for (const result of results) {
      outcomes.take(result.user, result, { request: 'AlterUserScramCredentials' }, () => result.user)
    }
    outcomes.settle()
  }
}
