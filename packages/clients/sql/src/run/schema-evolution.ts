/** Lets a query find a field in the records of other schema versions: under another name, or as its default. */
import { type Awaitable, after, readFailureCause } from '@ottla/base'
import { AddedDefaults, type KnownSchema, otherFieldNames, type RegistryClient } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import { Time } from '../functions/time.ts'
import { expressionsOf, type Select, type Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import type { Field } from '../types/type.ts'

type Registry = Pick<RegistryClient, 'idsOf' | 'byId'>
type Names = ReadonlyMap<string, ReadonlySet<string>>

interface Changes {
  readonly names: Names
  readonly latest: KnownSchema
}

export class SchemaEvolution {
  readonly #registry: Registry
  /** In upper case. */
  readonly #mentioned: ReadonlySet<string>
  readonly #defaults = new AddedDefaults((kind, nanos) => new Time(kind, nanos))
  readonly #columnNames = new Map<string, ReadonlySet<string>>()
  readonly #changesBySubject = new Map<string, WeakMap<KnownSchema, Changes>>()

  constructor(registry: Registry, select: Select | null) {
    this.#registry = registry
    const names = (select === null ? [] : expressionsOf(select)).flatMap((expression) => {
      if (expression.type === 'column') return expression.path
      return expression.type === 'call' ? (expression.names ?? []).map(({ text }) => text) : []
    })
    this.#mentioned = new Set(names.map((name) => name.toUpperCase()))
  }

  /** A persistent query's values gain no field that its stored columns lack, because its result could not hold it. */
  limitTo(subject: string, columns: readonly Field[]): void {
    this.#columnNames.set(subject, new Set([...(this.#columnNames.get(subject) ?? []), ...columns.flatMap(namesIn)]))
  }

  /**
   * Adds the fields of other versions to a value. Without a declaration, an Avro value takes the form of the latest
   * version, and has other names only if the query uses them.
   */
  apply(value: Value, subject: string, known: KnownSchema, isDeclared: boolean): Awaitable<Value> {
    const isUsed = (name: string): boolean => isDeclared || this.#mentioned.has(name.toUpperCase())
    const isWanted = (name: string): boolean => isUsed(name) || this.#columnNames.get(subject)?.has(name) !== false
    return after(this.#changesBySubject.get(subject)?.get(known) ?? this.#load(subject, known), ({ names, latest }) => {
      const filled = this.#defaults.apply(value, known, latest, { isWanted, renames: !isDeclared }) as Value
      return names.size === 0 ? filled : withOtherNames(filled, names, isUsed)
    })
  }

  async #load(subject: string, known: KnownSchema): Promise<Changes> {
    const versions: KnownSchema[] = []
    try {
      const ids = known.schemaType === 'JSON' ? [] : await this.#registry.idsOf(subject)
      for (const id of ids) versions.push(await this.#registry.byId(id, subject))
    } catch (error) {
      if (readFailureCause(error) === 'outage') throw error
      throw new SqlError(
        `cannot compare the record's schema with the versions of ${subject}: ${(error as Error).message}`,
      )
    }
    const latest = versions.at(-1) ?? known
    const changes = { names: withReverse(otherFieldNames(known, versions)), latest }
    this.#changesBySubject.set(subject, (this.#changesBySubject.get(subject) ?? new WeakMap()).set(known, changes))
    return changes
  }
}

function namesIn({ name, type }: Field): string[] {
  let inner = type
  while ('item' in inner) inner = inner.item
  return [name, ...(inner.kind === 'STRUCT' ? inner.fields.flatMap(namesIn) : [])]
}

/** A field that has taken a later name must still lead to all its others. */
function withReverse(names: Names): Names {
  const renamed = [...names].flatMap(([name, others]) =>
    Array.from(others, (other) => [other, new Set([name, ...others])] as const),
  )
  return new Map([...renamed, ...names])
}

function withOtherNames(value: Value, names: Names, isWanted: (name: string) => boolean): Value {
  if (Array.isArray(value)) return value.map((item: Value) => withOtherNames(item, names, isWanted))
  if (!isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, field]) => {
      const others = [...(names.get(name) ?? [])].filter((other) => isWanted(other) && !Object.hasOwn(value, other))
      const converted = withOtherNames(field, names, isWanted)
      return [name, ...others].map((each) => [each, converted])
    }),
  )
}
