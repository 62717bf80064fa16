import {
  type Address,
  type BearerToken,
  type Cryptography,
  formatAddress,
  type Random,
  type SaslOptions,
} from '@ottla/base'
import { ErrorCode, errorInfo, SaslAuthenticateRequestType, SaslHandshakeRequestType } from '@ottla/protocol'
import type { Authenticate } from '../connection-setup.ts'
import type { PeerConnection } from '../peer-connection.ts'
import { AuthenticationError } from './error.ts'
import { ScramExchange } from './scram.ts'

interface SaslWorld {
  readonly cryptography: Cryptography
  readonly random: Random
}

/**
 * Returns the function that authenticates a connection. A channel calls it for each connection, and again before the
 * session ends. It resolves to the length of the session in ms, or rejects with an AuthenticationError.
 */
export function createAuthenticator(options: SaslOptions, world: SaslWorld): Authenticate {
  const name = options.mechanism === 'custom' ? options.name : options.mechanism.toUpperCase()
  return async (connection) => {
    const address = formatAddress(connection.address)
    await handshake(connection, name, address)
    let lifetimeMs = 0
    const send = async (bytes: Buffer): Promise<Buffer> => {
      const version = connection.versionFor(SaslAuthenticateRequestType) ?? 0
      const body = SaslAuthenticateRequestType.create({ authBytes: bytes })
      const response = await connection.request(
        SaslAuthenticateRequestType,
        SaslAuthenticateRequestType.response,
        version,
        body,
      )
      const { errorCode, errorMessage, sessionLifetimeMs, authBytes } = response
      if (errorCode !== ErrorCode.NONE) throw authenticationError(errorCode, errorMessage, `SASL ${name}`, address)
      lifetimeMs = sessionLifetimeMs
      return authBytes
    }
    await saslExchange(options, world, send, connection.address)
    return lifetimeMs > 0 ? lifetimeMs : Infinity
  }
}

function authenticationError(errorCode: number, errorMessage: string | null, request: string, address: string): Error {
  const { name, text } = errorInfo(errorCode)
  const reason = (errorMessage || text).replace(/\.$/, '')
  const advice =
    errorCode === ErrorCode.SASL_AUTHENTICATION_FAILED ? ' Check the username, password and mechanism.' : ''
  const message = `${request} at ${address} failed: ${reason} (${name}).${advice}`
  return new AuthenticationError(errorCode, message, { request, address })
}

async function handshake(connection: PeerConnection, mechanism: string, address: string): Promise<void> {
  const version = connection.versionFor(SaslHandshakeRequestType) ?? 1
  const body = SaslHandshakeRequestType.create({ mechanism })
  const { errorCode, mechanisms } = await connection.request(
    SaslHandshakeRequestType,
    SaslHandshakeRequestType.response,
    version,
    body,
  )
  if (errorCode === ErrorCode.NONE) return
  const advice =
    mechanisms.length === 0
      ? 'This listener does not use SASL. Connect without SASL'
      : `It offers ${mechanisms.join(', ')}. Set \`sasl.mechanism\` to one of these`
  throw new AuthenticationError(
    ErrorCode.UNSUPPORTED_SASL_MECHANISM,
    `the broker at ${address} rejected SASL ${mechanism}. ${advice}, or use another port.`,
    { address, request: 'SaslHandshake' },
  )
}

/** Runs the client side of a SASL exchange. `send` resolves to the server's response. */
export async function saslExchange(
  options: SaslOptions,
  world: SaslWorld,
  send: (bytes: Buffer) => Promise<Buffer>,
  broker: Address,
): Promise<void> {
  switch (options.mechanism) {
    case 'plain':
      await send(Buffer.from(`\0${options.username}\0${options.password}`))
      return
    case 'scram-sha-256':
    case 'scram-sha-512': {
      const hash = options.mechanism === 'scram-sha-256' ? 'sha256' : 'sha512'
      const nonce = world.random.bytes(24).toString('base64url')
      const { username, password, delegationToken } = options
      const scram = new ScramExchange(world.cryptography, hash, username, password, nonce, delegationToken)
      const serverFirst = await send(Buffer.from(scram.first()))
      scram.verify((await send(Buffer.from(await scram.final(serverFirst.toString())))).toString())
      return
    }
    case 'oauthbearer': {
      const token = await options.token()
      try {
        const refusal = await send(bearerMessage(token))
        // The broker sends the reason first, and fails the exchange only after this acknowledgement.
        if (refusal.length > 0) await send(Buffer.of(1))
      } catch (error) {
        if (error instanceof AuthenticationError) token.onRejected?.()
        throw error
      }
      return
    }
    case 'custom':
      await options.exchange(send, broker)
  }
}

/** Builds the first message of OAUTHBEARER (RFC 7628), with Kafka's extensions (KIP-342). */
function bearerMessage(token: BearerToken): Buffer {
  const extensions = Object.entries(token.extensions ?? {}).map(([name, value]) => `${name}=${value}\x01`)
  return Buffer.from(`n,,\x01auth=Bearer ${token.value}\x01${extensions.join('')}\x01`)
}
