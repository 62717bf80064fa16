/** Lets a query find a field in the records of other schema versions: under another name, or as its default. */
import { type Awaitable, after, readFailureCause } from '@ottla/base'
import {
  AddedDefaults,
  canonicalProtobuf,
  FieldRenamer,
  type FramedValue,
  type KnownSchema,
  otherFieldNames,
  protobufDefaults,
  type RegistryClient,
} from '@ottla/schema'
import { SqlError } from '../errors.ts'
import { equalityKey } from '../functions/json.ts'
import { Time } from '../functions/time.ts'
import { expressionsOf, type Select, type Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import type { Field } from '../types/type.ts'

type Registry = Pick<RegistryClient, 'idsOf' | 'byId'>

interface Changes {
  readonly renamer: FieldRenamer
  readonly first: KnownSchema
  readonly latest: KnownSchema
  /** False if `apply` changes nothing. */
  readonly hasChanges: boolean
  /** By the full name of a field that `latest` has renamed. */
  readonly latestNames: ReadonlyMap<string, ReadonlySet<string>>
  readonly firstNames: ReadonlyMap<string, ReadonlySet<string>>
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
   * Adds the fields of other versions to a value. Without a declaration, a value takes the form of the latest
   * version, and has other names only if the query uses them.
   */
  apply(value: Value, subject: string, writer: FramedValue, isDeclared: boolean): Awaitable<Value> {
    const { known } = writer
    const isUsed = (name: string): boolean => isDeclared || this.#mentioned.has(name.toUpperCase())
    const isWanted = (name: string): boolean => isUsed(name) || this.#columnNames.get(subject)?.has(name) !== false
    return after(this.#changesOf(subject, known), ({ renamer, latest, latestNames }) => {
      const filled = this.#defaults.apply(value, known, latest, { isWanted, renames: !isDeclared })
      return renamer.apply(writer, filled, (present, all, fullName) => {
        const [latestName = present] = isDeclared ? [] : (latestNames.get(fullName) ?? [])
        return [isWanted(latestName) ? latestName : present, ...all.filter(isUsed)]
      }) as Value
    })
  }

  /** False if the other versions of the subject add nothing to a value of this schema. */
  hasChanges(subject: string, known: KnownSchema): Awaitable<boolean> {
    return after(this.#changesOf(subject, known), ({ hasChanges }) => hasChanges)
  }

  /** Unlike a value, a Protobuf key gets the defaults of later fields, because null would make it another key. */
  completeKey(key: Value, subject: string, writer: FramedValue): Awaitable<Value> {
    if (writer.message === null || !isObject(key)) return key
    return after(this.#changesOf(subject, writer.known), ({ latest }) =>
      latest.schema.text === writer.known.schema.text ? key : { ...protobufDefaults(writer, latest), ...key },
    )
  }

  /**
   * A form of a key that later versions do not change: Protobuf's bytes, or an Avro value with the names of the first
   * version, and without the added fields that have their default.
   */
  identityOf(key: Value, subject: string, writer: FramedValue): Awaitable<Value> {
    if (writer.message !== null) return [writer.message.name, canonicalProtobuf(writer)]
    return after(this.#changesOf(subject, writer.known), ({ renamer, first, firstNames }) => {
      const named = renamer.apply(writer, key, (name, _, fullName) => [
        ...(firstNames.get(fullName) ?? [name]),
      ]) as Value
      const added = new Map(this.#defaults.added(first, writer.known) as [string, Value][])
      if (added.size === 0 || !isObject(named)) return named
      const isDefault = (name: string): boolean =>
        added.has(name) && equalityKey(added.get(name)!) === equalityKey(named[name]!)
      return Object.fromEntries(Object.entries(named).filter(([name]) => !isDefault(name)))
    })
  }

  #changesOf(subject: string, known: KnownSchema): Awaitable<Changes> {
    return this.#changesBySubject.get(subject)?.get(known) ?? this.#load(subject, known)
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
    const names = otherFieldNames(known, versions)
    const changes = {
      renamer: new FieldRenamer(names),
      hasChanges: names.size > 0 || (known.schemaType === 'AVRO' && latest.schema.text !== known.schema.text),
      first: versions[0] ?? known,
      latest,
      latestNames: otherFieldNames(known, versions.slice(-1)),
      firstNames: otherFieldNames(known, versions.slice(0, 1)),
    }
    this.#changesBySubject.set(subject, (this.#changesBySubject.get(subject) ?? new WeakMap()).set(known, changes))
    return changes
  }
}

function namesIn({ name, type }: Field): string[] {
  let inner = type
  while ('item' in inner) inner = inner.item
  return [name, ...(inner.kind === 'STRUCT' ? inner.fields.flatMap(namesIn) : [])]
}
