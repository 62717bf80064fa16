/** The part of `kafka-configs` for users, clients and addresses: quotas and SCRAM passwords. */
import type { Kafka, QuotaEntity } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { checkUserName } from '@ottla/platform/access-names'
import { throwUsageError } from '../exit-codes.ts'
import { printLine } from './tool.ts'

/** An `--entity-type` and `--entity-name`. The name is '' for the default entity, and null for all. */
export interface Entity {
  readonly type: string
  readonly name: string | null
}

const QUOTA_TYPES: Readonly<Record<string, 'user' | 'client-id' | 'ip'>> = {
  users: 'user',
  clients: 'client-id',
  ips: 'ip',
}
const SCRAM_MECHANISM_PATTERN = /^SCRAM-SHA-(256|512)$/

export async function alterUser(
  kafka: Kafka,
  entities: readonly Entity[],
  set: ReadonlyMap<string, string>,
  reset: readonly string[],
): Promise<void> {
  const { users, quotas } = kafka.admin()
  const [{ type, name }] = entities as [Entity]
  const user = entities.find((entity) => entity.type === 'users')?.name
  if (user && [...set].length > 0) checkUserName(user, throwUsageError)
  const passwords = [...set, ...reset.map((key) => [key, null] as const)].filter(([key]) =>
    SCRAM_MECHANISM_PATTERN.test(key),
  )
  if (passwords.length > 0 && (type !== 'users' || entities.length > 1 || name === '')) {
    throw new CliError('SCRAM credentials apply only to users: specify --entity-type users --entity-name NAME')
  }
  for (const [key, value] of passwords) {
    const mechanism = key === 'SCRAM-SHA-256' ? 'scram-sha-256' : 'scram-sha-512'
    if (value === null) await users.delete(name!, mechanism)
    else await users.setPassword(name!, { ...parseCredential(key, value), mechanism })
  }
  const values = new Map<string, number | null>()
  for (const [key, value] of set) {
    if (!SCRAM_MECHANISM_PATTERN.test(key)) values.set(key, Number(value))
  }
  for (const key of reset) {
    if (!SCRAM_MECHANISM_PATTERN.test(key)) values.set(key, null)
  }
  if (values.size > 0) await quotas.set(quotaEntity(entities), Object.fromEntries(values))
}

/** Parses `iterations=8192,password=secret`, without the surrounding brackets. */
function parseCredential(key: string, text: string): { readonly password: string; readonly iterations: number } {
  const [, iterations, password] = /^(?:iterations=(\d+),)?password=(.*)$/s.exec(text) ?? []
  if (password === undefined) {
    throw new CliError(`Invalid credential property ${key}: expected [iterations=8192,password=...]`)
  }
  return { password, iterations: Number(iterations ?? 4096) }
}

function quotaEntity(entities: readonly Entity[]): QuotaEntity {
  return Object.fromEntries(
    entities.flatMap(({ type, name }) => (name === null ? [] : [[QUOTA_TYPES[type]!, name === '' ? null : name]])),
  )
}

export async function describeUsers(kafka: Kafka, entities: readonly Entity[]): Promise<void> {
  const { users, quotas } = kafka.admin()
  for (const { entity, values } of await quotas.list(quotaEntity(entities))) {
    const types = Object.keys(entity)
    if (!entities.every(({ type }) => types.includes(QUOTA_TYPES[type]!)) || types.length > entities.length) continue
    const who = Object.entries(entity).map(([type, name]) => {
      const what = type === 'user' ? 'user-principal' : type
      return name === null ? `the default ${what}` : `${what} '${name}'`
    })
    const shown = Object.entries(values).map(
      ([key, value]) => `${key}=${Number.isInteger(value) ? value.toFixed(1) : value}`,
    )
    printLine(`Quota configs for ${who.join(', ')} are ${shown.join(', ')}`)
  }
  if (entities.length > 1 || entities[0]!.type !== 'users' || entities[0]!.name === '') return
  for (const { name, credentials } of await users.list()) {
    if (entities[0]!.name !== null && entities[0]!.name !== name) continue
    const shown = credentials.map(({ mechanism, iterations }) => `${mechanism.toUpperCase()}=iterations=${iterations}`)
    printLine(`SCRAM credential configs for user-principal '${name}' are ${shown.join(', ')}`)
  }
}
