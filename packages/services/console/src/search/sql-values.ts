/**
 * Gives a condition the value that SQL's `where` sees: with the names and defaults of the other versions of its schema,
 * and with times. As with `SchemaTexts`, the first pass discovers what must be loaded.
 */
import type { FramedValue, KnownSchema } from '@ottla/schema'
import type { Value } from '@ottla/sql/expression'
import type { SchemaEvolution } from '@ottla/sql/schema-evolution'

/** A new version can rename a field, so the versions are read again after this time. */
const TTL_MS = 10_000

export class SqlValues {
  readonly #create: () => SchemaEvolution
  #evolution: SchemaEvolution
  #createdAtMs = performance.now()
  readonly #loading = new Map<KnownSchema, Promise<unknown>>()
  /** By subject. */
  readonly #failures = new Map<string, Error>()

  constructor(create: () => SchemaEvolution) {
    this.#create = create
    this.#evolution = create()
  }

  /** Call it before the first pass of a job. */
  expire(): void {
    if (performance.now() - this.#createdAtMs < TTL_MS) return
    this.#evolution = this.#create()
    this.#createdAtMs = performance.now()
    this.#failures.clear()
  }

  /** Whether other versions add to a value of this schema. It is false until they are loaded. */
  hasChanges(subject: string, known: KnownSchema): boolean | Error {
    const failure = this.#failures.get(subject)
    if (failure !== undefined || this.#loading.has(known)) return failure ?? false
    const found = this.#evolution.hasChanges(subject, known)
    if (!(found instanceof Promise)) return found
    const loaded = found.catch((error: Error) => this.#failures.set(subject, error))
    this.#loading.set(
      known,
      loaded.finally(() => this.#loading.delete(known)),
    )
    return false
  }

  /** Requires that `hasChanges` has just returned true. */
  evolve(value: unknown, subject: string, writer: FramedValue): Value {
    return this.#evolution.apply(value as Value, subject, writer, true) as Value
  }

  /** Resolves to true if another pass would know more. */
  async load(): Promise<boolean> {
    return (await Promise.all(this.#loading.values())).length > 0
  }
}
