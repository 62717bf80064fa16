/**
 * Parses `--add-scram 'SCRAM-SHA-256=[name=alice,password=...]'` of `ottla storage format`, like `kafka-storage
 * format`.
 */

import { hasPlaceholder } from '@ottla/base'
import { scramKeys } from '@ottla/dispatch'
import { CliError } from '@ottla/host/process'
import { createUserScramCredentialRecord, type MetadataRecord, metadataRecord } from '@ottla/protocol'
import { NodeRandom, nodeCryptography } from '@ottla/server'

const MECHANISMS = new Map([
  ['SCRAM-SHA-256', { code: 1, hash: 'sha256' }],
  ['SCRAM-SHA-512', { code: 2, hash: 'sha512' }],
] as const)
const KEYS: ReadonlySet<string> = new Set(['name', 'password', 'salt', 'saltedpassword', 'iterations'])
const MIN_ITERATIONS = 4096
const MAX_ITERATIONS = 16_384
const SALT_BYTES = 24

/** Returns the record for one user. Throws CliError. Messages do not contain the text, because it has a password. */
export async function createScramUserRecord(text: string): Promise<MetadataRecord> {
  const match = /^\s*(SCRAM-SHA-256|SCRAM-SHA-512)=\[(.*)\]\s*$/.exec(text)
  if (match === null) throw new CliError('--add-scram: expected SCRAM-SHA-256=[name=USER,password=PASSWORD]')
  const { code, hash } = MECHANISMS.get(match[1] as 'SCRAM-SHA-256')!
  const values = new Map(match[2]!.split(',').map(parseKeyAndValue))
  const unknown = [...values.keys()].filter((key) => !KEYS.has(key))
  if (unknown.length > 0) throw new CliError(`--add-scram: unknown key. Valid keys: ${[...KEYS].join(', ')}`)
  const [name, password, saltText, salted] = ['name', 'password', 'salt', 'saltedpassword'].map((key) =>
    values.get(key),
  )
  if (name === undefined || name === '') throw new CliError("You must supply 'name' to add-scram")
  if (password === undefined && (salted === undefined || saltText === undefined)) {
    throw new CliError("You must supply 'password', or 'salt' and 'saltedpassword', to add-scram")
  }
  if (hasPlaceholder(password ?? '')) {
    throw new CliError(
      '--add-scram: the password is a placeholder. Config providers do not apply here, so let the shell substitute it',
    )
  }
  const iterations = Number(values.get('iterations') ?? MIN_ITERATIONS)
  if (!(Number.isInteger(iterations) && iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS)) {
    throw new CliError(`--add-scram: 'iterations' must be from ${MIN_ITERATIONS} to ${MAX_ITERATIONS}`)
  }
  const salt = saltText === undefined ? new NodeRandom().bytes(SALT_BYTES) : Buffer.from(saltText, 'base64')
  const saltedPassword =
    password === undefined
      ? Buffer.from(salted!, 'base64')
      : await nodeCryptography.pbkdf2(hash, Buffer.from(password), salt, iterations)
  const keys = scramKeys(nodeCryptography, hash, saltedPassword)
  const record = createUserScramCredentialRecord({ name, mechanism: code, salt, iterations, ...keys })
  return metadataRecord('UserScramCredentialRecord', 0, record)
}

function parseKeyAndValue(text: string): [string, string] {
  const at = text.indexOf('=')
  return [text.slice(0, at).trim(), text.slice(at + 1).replace(/^"(.*)"$/, '$1')]
}
