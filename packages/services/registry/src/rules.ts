/**
 * Checks records by the schemas of their topic. A schema asks for it with the property `ottla.enforce` in its metadata:
 *
 * - `id`: each record names a schema that is registered for its topic.
 * - `value`: its data must fit that schema, too.
 * - `off`: no check.
 *
 * The newest version of a subject decides. A record without a value or a key is accepted, because there is nothing that
 * a schema could describe.
 */
import { framed, headerName, mismatch, namedSchema } from '@ottla/schema'
import { topicOf } from './enforcement.ts'
import type { Metadata, Version } from './entities.ts'
import { RegistryError } from './errors.ts'
import { type KeptVersion, RuleState } from './rule-state.ts'
import { Schemas } from './schemas.ts'

const ENFORCE = 'ottla.enforce'
const LEVELS: readonly string[] = ['id', 'value', 'off']

/** Throws an error for metadata that brokers do not understand. */
export function checkEnforcement(metadata: Metadata | null): void {
  const level = metadata?.properties?.[ENFORCE]
  if (level === undefined || LEVELS.includes(level)) return
  throw new Error(`the property ${ENFORCE} must be ${LEVELS.join(', ')}, not "${level}"`)
}

/** What a user may do with the enforcement of a subject. `off`: only end it, because its topic is gone. */
export type Enforcing = 'any' | 'off' | 'none'

type WithMetadata = Pick<Version, 'metadata'> | undefined

/** null if brokers check nothing. */
export function levelOf(version: WithMetadata): string | null {
  const level = version?.metadata?.properties?.[ENFORCE]
  return level === 'id' || level === 'value' ? level : null
}

/** Call it for a change that can make brokers refuse other records than before. Throws RegistryError. */
export function checkEnforcing(may: Enforcing, subject: string, added: WithMetadata): void {
  const topic = topicOf(subject)
  if (topic === null || may === 'any' || (may === 'off' && levelOf(added) === null)) return
  const what = `This changes which records the topic ${topic} accepts`
  throw new RegistryError(
    40301,
    `${what}. That topic must exist, and you need the permissions DESCRIBE and ALTER_CONFIGS for it`,
  )
}

interface CheckedRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
}

type Check = (record: CheckedRecord) => string | null

export class SchemaRules {
  readonly #state = new RuleState()
  readonly #schemas = new Schemas(this.#state)
  readonly #checks = new Map<string, Check | null>()
  /** Why a schema cannot be parsed, so that not each record tries it again. */
  #broken = new WeakMap<Version, string>()

  apply(key: string, value: string | null, timestamp: number): void {
    const subject = this.#state.apply(key, value, timestamp)
    if (subject === null) return
    this.#checks.delete(topicOf(subject) ?? '')
    this.#broken = new WeakMap()
    if (value?.includes(ENFORCE) === true) checkEnforcement((JSON.parse(value) as Version).metadata)
  }

  /** True also if only an older version has a rule, because it applies again if the newer ones are deleted. */
  hasRule(topic: string): boolean {
    return (['key', 'value'] as const).some((part) => this.#versionsOf(`${topic}-${part}`).some(ruleOf))
  }

  #versionsOf(subject: string): KeptVersion[] {
    return [...(this.#state.subjects.get(subject)?.values() ?? [])].filter(({ deleted }) => !deleted)
  }

  checkOf(topic: string): Check | null {
    let check = this.#checks.get(topic)
    if (check === undefined) {
      const checks = (['key', 'value'] as const).flatMap((part) => this.#checkOfPart(topic, part) ?? [])
      check = checks.length === 0 ? null : (record) => firstOf(checks, record)
      this.#checks.set(topic, check)
    }
    return check
  }

  #checkOfPart(topic: string, part: 'key' | 'value'): Check | null {
    const subject = `${topic}-${part}`
    const versions = this.#versionsOf(subject).sort((a, b) => b.version - a.version)
    const level = ruleOf(versions[0])
    if (level === null) return null
    const byName = new Map(versions.flatMap((one) => [one.id, one.guid].map((name) => [name, one] as const)))
    const header = headerName(part)
    return (record) => {
      const bytes = record[part]
      if (bytes === null) return null
      const named = namedSchema(bytes, record.headers.findLast(({ key }) => key === header)?.value)
      const refused = `the topic ${topic} refuses the ${part}`
      if (named === null) return `${refused}, because it does not begin with the id of a schema of ${subject}`
      const name = named.frame.schema
      const version = byName.get('id' in name ? name.id : name.guid)
      if (version === undefined) {
        const shown = 'id' in name ? `id ${name.id}` : `GUID ${name.guid}`
        return `${refused}, because its schema with the ${shown} is not registered for ${subject}`
      }
      const wrong = level === 'id' ? null : this.#mismatch(named, version)
      return wrong === null
        ? null
        : `${refused}, because it does not fit version ${version.version} of ${subject}: ${wrong}`
    }
  }

  #mismatch(named: NonNullable<ReturnType<typeof namedSchema>>, version: Version): string | null {
    const { schemaType } = version
    const known = this.#broken.get(version)
    if (known !== undefined) return known
    try {
      return mismatch(framed(named, { schemaType, schema: this.#schemas.stored(version) }))
    } catch (error) {
      if (error instanceof RegistryError) this.#broken.set(version, error.message)
      return (error as Error).message
    }
  }
}

function ruleOf(version: KeptVersion | undefined): string | null {
  return version?.isMarked === true ? levelOf(version) : null
}

function firstOf(checks: readonly Check[], record: CheckedRecord): string | null {
  for (const check of checks) {
    const reason = check(record)
    if (reason !== null) return reason
  }
  return null
}
