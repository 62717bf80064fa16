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
import type { Metadata, Version } from './entities.ts'
import { Schemas } from './schemas.ts'
import { State } from './state.ts'
import { DEFAULT_CONTEXT } from './subject-name.ts'

const ENFORCE = 'ottla.enforce'
const LEVELS: readonly string[] = ['id', 'value', 'off']

/** Throws an error for metadata that brokers do not understand. */
export function checkEnforcement(metadata: Metadata | null): void {
  const level = metadata?.properties?.[ENFORCE]
  if (level === undefined || LEVELS.includes(level)) return
  throw new Error(`the property ${ENFORCE} must be ${LEVELS.join(', ')}, not "${level}"`)
}

interface CheckedRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
}

type Check = (record: CheckedRecord) => string | null

export class SchemaRules {
  readonly #state = new State()
  readonly #schemas = new Schemas(this.#state)
  readonly #checks = new Map<string, Check | null>()

  apply(key: string, value: string | null, timestamp: number): void {
    this.#checks.clear()
    this.#state.apply(key, value, timestamp)
    if (value?.includes(ENFORCE) === true) checkEnforcement((JSON.parse(value) as Version).metadata)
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
    const versions = [...(this.#state.subjects.get(subject)?.values() ?? [])].filter(({ deleted }) => !deleted)
    const level = versions.at(-1)?.metadata?.properties?.[ENFORCE]
    if (level !== 'id' && level !== 'value') return null
    const header = headerName(part)
    return (record) => {
      const bytes = record[part]
      if (bytes === null) return null
      const named = namedSchema(bytes, record.headers.findLast(({ key }) => key === header)?.value)
      const refused = `the topic ${topic} refuses the ${part}`
      if (named === null) return `${refused}, because it does not begin with the id of a schema of ${subject}`
      const name = named.frame.schema
      const id = 'id' in name ? name.id : this.#state.idOf(DEFAULT_CONTEXT, name.guid)
      const version = versions.find((one) => one.id === id)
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
    try {
      return mismatch(framed(named, { schemaType, schema: this.#schemas.stored(version) }))
    } catch (error) {
      return (error as Error).message
    }
  }
}

function firstOf(checks: readonly Check[], record: CheckedRecord): string | null {
  for (const check of checks) {
    const reason = check(record)
    if (reason !== null) return reason
  }
  return null
}
