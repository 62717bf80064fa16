import { type Field, LogicalType, type Schema } from './connect-schema.ts'

const LOGICAL_NAMES: ReadonlySet<unknown> = new Set(Object.values(LogicalType))

/** Numbers the layouts of structs. Structs with the same layout can share one Avro record or Protobuf message. */
export class Layouts {
  readonly #bySignature = new Map<string, number>()
  readonly #byFields = new Map<readonly Field[], number>()

  idOf(fields: readonly Field[]): number {
    const cached = this.#byFields.get(fields)
    if (cached !== undefined) return cached
    // Values are encoded by field name, so the order is irrelevant.
    const entries = fields.map(({ name, schema }) => JSON.stringify([name, this.#signatureOf(schema)]))
    const signature = entries.sort().join()
    const id = this.#bySignature.get(signature) ?? this.#bySignature.size
    this.#bySignature.set(signature, id)
    this.#byFields.set(fields, id)
    return id
  }

  #signatureOf({ type, optional = false, name, parameters, fields, items, keys, values }: Schema): unknown[] {
    const logical = LOGICAL_NAMES.has(name) ? [name, parameters?.['scale']] : null
    const children = [items, keys, values].map((child) => child && this.#signatureOf(child))
    return [type, optional, logical, fields && this.idOf(fields), children]
  }
}

/** The type names of one scope. Connect allows different structs to share a name, but Avro and Protobuf do not. */
export class TypeNames {
  readonly #taken: Set<string>
  readonly #assigned = new Map<string, string>()
  readonly #lastSuffixes = new Map<string, number>()

  constructor(reserved: Iterable<string> = []) {
    this.#taken = new Set(reserved)
  }

  /** Appends `_2`, `_3` and so on to a name that is reserved or has another layout. A new type must be defined. */
  assign(preferred: string, layoutId: number): { name: string; isNew: boolean } {
    const key = `${layoutId} ${preferred}`
    const assigned = this.#assigned.get(key)
    if (assigned !== undefined) return { name: assigned, isNew: false }
    let name = preferred
    let suffix = this.#lastSuffixes.get(preferred) ?? 1
    while (this.#taken.has(name)) name = `${preferred}_${++suffix}`
    this.#lastSuffixes.set(preferred, suffix)
    this.#taken.add(name)
    this.#assigned.set(key, name)
    return { name, isNew: true }
  }
}
