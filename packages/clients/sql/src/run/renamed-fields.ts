/** Lets a query find a renamed field in the records of every schema version, whichever name it uses. */
import { type Awaitable, after, readFailureCause } from '@ottla/base'
import { type KnownSchema, otherFieldNames } from '@ottla/schema'
import { expressionsOf, type Select, type Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'

type Names = ReadonlyMap<string, ReadonlySet<string>>

export class RenamedFields {
  readonly #registry: Parameters<typeof otherFieldNames>[0]
  /** In upper case. */
  readonly #mentioned: ReadonlySet<string>
  readonly #namesBySubject = new Map<string, WeakMap<KnownSchema, Names>>()

  constructor(registry: Parameters<typeof otherFieldNames>[0], select: Select | null) {
    this.#registry = registry
    const names = (select === null ? [] : expressionsOf(select)).flatMap((expression) => {
      if (expression.type === 'column') return expression.path
      return expression.type === 'call' ? (expression.names ?? []).map(({ text }) => text) : []
    })
    this.#mentioned = new Set(names.map((name) => name.toUpperCase()))
  }

  /** Adds the other names of a value's fields. Without a declaration, only those that the query uses. */
  apply(value: Value, subject: string, known: KnownSchema, isDeclared: boolean): Awaitable<Value> {
    const isWanted = (name: string): boolean => isDeclared || this.#mentioned.has(name.toUpperCase())
    return after(this.#namesBySubject.get(subject)?.get(known) ?? this.#load(subject, known), (names) =>
      names.size === 0 ? value : withOtherNames(value, names, isWanted),
    )
  }

  async #load(subject: string, known: KnownSchema): Promise<Names> {
    const names = await otherFieldNames(this.#registry, subject, known).catch((error: unknown): Names => {
      // Reading a record's schema does not require access to the versions of the topic's subject.
      if (readFailureCause(error) === 'outage') throw error
      return new Map()
    })
    this.#namesBySubject.set(subject, (this.#namesBySubject.get(subject) ?? new WeakMap()).set(known, names))
    return names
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
