/** Lets a query find a field in the records of other schema versions: under another name, or as its default. */
import { type Awaitable, after, readFailureCause } from '@ottla/base'
import { addedDefaults, type KnownSchema, otherFieldNames, type RegistryClient } from '@ottla/schema'
import { Time } from '../functions/time.ts'
import { expressionsOf, type Select, type Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'

type Registry = Pick<RegistryClient, 'idsOf' | 'byId'>
type Names = ReadonlyMap<string, ReadonlySet<string>>

interface Changes {
  readonly names: Names
  readonly defaults: readonly (readonly [name: string, value: Value])[]
}

export class SchemaEvolution {
  readonly #registry: Registry
  /** In upper case. */
  readonly #mentioned: ReadonlySet<string>
  readonly #changesBySubject = new Map<string, WeakMap<KnownSchema, Changes>>()

  constructor(registry: Registry, select: Select | null) {
    this.#registry = registry
    const names = (select === null ? [] : expressionsOf(select)).flatMap((expression) => {
      if (expression.type === 'column') return expression.path
      return expression.type === 'call' ? (expression.names ?? []).map(({ text }) => text) : []
    })
    this.#mentioned = new Set(names.map((name) => name.toUpperCase()))
  }

  /** Adds the fields of other versions to a value. Without a declaration, only those that the query uses. */
  apply(value: Value, subject: string, known: KnownSchema, isDeclared: boolean): Awaitable<Value> {
    const isWanted = (name: string): boolean => isDeclared || this.#mentioned.has(name.toUpperCase())
    return after(
      this.#changesBySubject.get(subject)?.get(known) ?? this.#load(subject, known),
      ({ names, defaults }) => {
        const renamed = names.size === 0 ? value : withOtherNames(value, names, isWanted)
        if (defaults.length === 0 || !isObject(renamed)) return renamed
        const missing = defaults.filter(([name]) => isWanted(name) && !Object.hasOwn(renamed, name))
        return { ...renamed, ...Object.fromEntries(missing) }
      },
    )
  }

  async #load(subject: string, known: KnownSchema): Promise<Changes> {
    const changes = await this.#fetchChanges(subject, known).catch((error: unknown): Changes => {
      // Reading a record's schema does not require access to the versions of the topic's subject.
      if (readFailureCause(error) === 'outage') throw error
      return { names: new Map(), defaults: [] }
    })
    this.#changesBySubject.set(subject, (this.#changesBySubject.get(subject) ?? new WeakMap()).set(known, changes))
    return changes
  }

  async #fetchChanges(subject: string, known: KnownSchema): Promise<Changes> {
    const versions: KnownSchema[] = []
    const ids = known.schemaType === 'JSON' ? [] : await this.#registry.idsOf(subject)
    for (const id of ids) versions.push(await this.#registry.byId(id, subject))
    const defaults = addedDefaults(known, versions.at(-1) ?? known, (kind, nanos) => new Time(kind, nanos))
    return { names: otherFieldNames(known, versions), defaults: Object.entries(defaults) as [string, Value][] }
  }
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
