import { option } from '@ottla/base'
import {
  CreateDelegationTokenRequestType,
  DescribeDelegationTokenRequestType,
  ExpireDelegationTokenRequestType,
  RenewDelegationTokenRequestType,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { anyBroker, controller } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { CALL_OPTIONS } from './option-names.ts'
import type { AdminCallOptions } from './partial.ts'

export interface DelegationToken {
  readonly tokenId: string
  /**
   * The secret of the token. It is needed to renew and to expire the token. In base64, it is the password for SCRAM.
   */
  readonly hmac: Buffer
  /** For example `User:alice`. */
  readonly owner: string
  /** All times are in ms since the epoch. */
  readonly issuedAt: number
  readonly expiresAt: number
  /** The token cannot be renewed beyond this time. */
  readonly maxExpiresAt: number
}

/** Delegation tokens (KIP-48). An authenticated user creates a token for other applications, which connect with it. */
export class Tokens {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Creates a delegation token for this user. Besides the owner, `renewers` can renew it. Default of `maxLifetimeMs`:
   * `delegation.token.max.lifetime.ms` of the brokers. Throws a KafkaError, for example DELEGATION_TOKEN_AUTH_DISABLED.
   */
  async create(
    options: AdminCallOptions & { readonly maxLifetimeMs?: number; readonly renewers?: readonly string[] } = {},
  ): Promise<DelegationToken> {
    checkOptions('`tokens.create`', options, {
      ...CALL_OPTIONS,
      maxLifetimeMs: option.number,
      renewers: option.arrayOf(option.string),
    })
    const { maxLifetimeMs = -1, renewers = [], ...call } = options
    const type = CreateDelegationTokenRequestType
    const body = type.create({
      maxLifetimeMs,
      renewers: renewers.map((renewer) => ({ ...parsePrincipal(renewer), unknownTags: null })),
    })
    const created = await this.#engine.call(type, body, controller, call)
    return {
      tokenId: created.tokenId,
      hmac: Buffer.from(created.hmac),
      owner: `${created.principalType}:${created.principalName}`,
      issuedAt: created.issueTimestampMs,
      expiresAt: created.expiryTimestampMs,
      maxExpiresAt: created.maxTimestampMs,
    }
  }

  /**
   * Returns the tokens that this user is authorized to describe. Throws a KafkaError, for example
   * DELEGATION_TOKEN_AUTH_DISABLED.
   */
  async list(options: AdminCallOptions = {}): Promise<DelegationToken[]> {
    checkOptions('`tokens.list`', options, CALL_OPTIONS)
    const type = DescribeDelegationTokenRequestType
    const { tokens } = await this.#engine.call(type, type.create({ owners: null }), anyBroker, options)
    return tokens.map((token) => ({
      tokenId: token.tokenId,
      hmac: Buffer.from(token.hmac),
      owner: `${token.principalType}:${token.principalName}`,
      issuedAt: token.issueTimestamp,
      expiresAt: token.expiryTimestamp,
      maxExpiresAt: token.maxTimestamp,
    }))
  }

  /**
   * Renews the token. Returns its new expiry time, in ms since the epoch. Throws a KafkaError, for example
   * DELEGATION_TOKEN_EXPIRED or DELEGATION_TOKEN_NOT_FOUND.
   */
  async renew(hmac: Buffer, periodMs = -1, options: AdminCallOptions = {}): Promise<number> {
    checkOptions('`tokens.renew`', options, CALL_OPTIONS)
    const type = RenewDelegationTokenRequestType
    const body = type.create({ hmac, renewPeriodMs: periodMs })
    return (await this.#engine.call(type, body, controller, options)).expiryTimestampMs
  }

  /**
   * Expires the token, now or after `periodMs`. Returns its expiry time, in ms since the epoch. Throws a KafkaError,
   * for example DELEGATION_TOKEN_NOT_FOUND.
   */
  async expire(hmac: Buffer, periodMs = -1, options: AdminCallOptions = {}): Promise<number> {
    checkOptions('`tokens.expire`', options, CALL_OPTIONS)
    const type = ExpireDelegationTokenRequestType
    const body = type.create({ hmac, expiryTimePeriodMs: periodMs })
    return (await this.#engine.call(type, body, controller, options)).expiryTimestampMs
  }
}

function parsePrincipal(text: string): { principalType: string; principalName: string } {
  const at = text.indexOf(':')
  return at < 0
    ? { principalType: 'User', principalName: text }
    : { principalType: text.slice(0, at), principalName: text.slice(at + 1) }
}
