/** Users local to one HTTP port, for clusters that authenticate by certificate and cannot verify passwords. */
import { createHash, timingSafeEqual } from 'node:crypto'
import { hasPlaceholder, parseProperties } from '@ottla/base'
import type { KafkaOptions } from '@ottla/client'
import type { Credentials, User, Verify } from '@ottla/http/auth'
import { readTextFile } from '@ottla/io-node/text-files'
import { CliError } from '../process/cli-error.ts'

export interface ServiceUser extends User {
  readonly mayRead: boolean
  readonly mayChange: boolean
  /** Missing for a user whom the cluster does not know. */
  readonly credentials?: Credentials
}

export interface ListedUser {
  readonly name: string
  readonly password: string
  readonly mayChange: boolean
}

const READ_ONLY_SUFFIX = /,\s*read\s*$/
/** As part of the password, such a suffix would leave its user with all permissions. */
const MISTYPED_SUFFIX = /,\s*(?:read[\w-]*|ro|viewer|editor|admin)\s*$/i

/** True if a client with these options authenticates. */
export function hasCredentials({ sasl, tls }: KafkaOptions): boolean {
  return sasl !== undefined || (typeof tls === 'object' && (tls.cert ?? tls.pfx) !== undefined)
}

/** Reads lines such as `alice=secret` and `bob=secret,read`. Throws CliError. */
export async function readUsers(file: string): Promise<ListedUser[]> {
  const text = await readTextFile(file).catch((error: Error) => {
    throw new CliError(`--users: ${error.message}`, { cause: error, exitCode: 2 })
  })
  const users = Array.from(parseProperties(text), ([name, value]) => ({
    name,
    password: value.replace(READ_ONLY_SUFFIX, ''),
    mayChange: !READ_ONLY_SUFFIX.test(value),
  }))
  const mistyped = users.find(({ password }) => MISTYPED_SUFFIX.test(password))
  if (mistyped !== undefined) {
    throw new CliError(
      `--users ${file}: the line of ${mistyped.name} has an unknown suffix. Only ",read" is supported`,
      {
        exitCode: 2,
      },
    )
  }
  const unresolved = users.find(({ password }) => hasPlaceholder(password))
  if (unresolved !== undefined) {
    throw new CliError(
      `--users ${file}: the password of ${unresolved.name} is a placeholder. This file has no config providers, so write the password itself`,
      { exitCode: 2 },
    )
  }
  if (users.length > 0 && users.every(({ password }) => password !== '')) return users
  throw new CliError(`--users ${file}: expected one NAME=PASSWORD line per user`, { exitCode: 2 })
}

/** `token` is the only accepted bearer token. Its principal is fixed, so that no log contains a hash of it. */
export function createListVerifier(users: readonly ListedUser[], token?: string): Verify<ServiceUser> {
  return async (credentials) => {
    if ('bearer' in credentials) {
      const isValid = matchesSecret(credentials.bearer, token)
      return isValid ? { principal: 'Bearer:token', mayRead: true, mayChange: true } : null
    }
    const { name, password } = credentials
    const user = users.find((candidate) => candidate.name === name)
    const isValid = matchesSecret(password, user?.password)
    return isValid ? { principal: `User:${name}`, mayRead: true, mayChange: user!.mayChange } : null
  }
}

/** Compares in constant time, even if there is no secret. */
export function matchesSecret(guess: string, secret: string | undefined): boolean {
  const hash = (text: string): Buffer => createHash('sha256').update(text).digest()
  return timingSafeEqual(hash(guess), hash(secret ?? '')) && secret !== undefined
}
