import { type Field, hasTextKeys, LogicalType, type Schema } from './connect-schema.ts'

const LOGICAL_NAMES: ReadonlySet<unknown> = new Set(Object.values(LogicalType))

/** What determines a value's encoding, apart from null and nested types. */
function baseTypeOf(schema: Schema): string {
  const { type, name, parameters } = schema
  if (hasTextKeys(schema)) return 'text map'
  return LOGICAL_NAMES.has(name) ? `${type} ${name} ${parameters?.['scale']}` : type
}

/** Numbers the layouts of structs. Structs with the same layout can share one Avro record or Protobuf message. */
export class Layouts {
  readonly #bySignature = new Map<string, number>()
  readonly #byFields = new Map<readonly Field[], number>()
  readonly #ignoresOptional: boolean

  /** With `ignoresOptional`, the format declares optional and required fields alike. */
  constructor(ignoresOptional = false) {
    this.#ignoresOptional = ignoresOptional
  }

  /** True if the layouts are equal, except that `defined` may allow null in more places. */
  covers(defined: readonly Field[], fields: readonly Field[]): boolean {
    if (this.idOf(defined) === this.idOf(fields)) return true
    if (defined.length !== fields.length) return false
    const byName = new Map(defined.map(({ name, schema }) => [name, schema]))
    return fields.every(({ name, schema }) => this.#coversType(byName.get(name), schema))
  }

  #coversType(defined: Schema | undefined, schema: Schema | undefined): boolean {
    if (defined === undefined || schema === undefined) return defined === schema
    if (baseTypeOf(defined) !== baseTypeOf(schema)) return false
    if (schema.optional === true && defined.optional !== true && !this.#ignoresOptional) return false
    if (schema.type === 'struct') return this.covers(defined.fields!, schema.fields!)
    return (['items', 'keys', 'values'] as const).every((child) => this.#coversType(defined[child], schema[child]))
  }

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

  #signatureOf(schema: Schema): unknown[] {
    const { optional = false, fields, items, keys, values } = schema
    const children = [items, keys, values].map((child) => child && this.#signatureOf(child))
    return [baseTypeOf(schema), optional, fields && this.idOf(fields), children]
  }
}

/** The type names of one scope. Connect allows different structs to share a name, but Avro and Protobuf do not. */
export class TypeNames {
  readonly #taken: Set<string>
  readonly #assigned = new Map<string, string>()
  readonly #lastSuffixes = new Map<string, number>()
  readonly #firstDefinitions = new Map<string, readonly Field[]>()
  readonly #layouts: Layouts

  constructor(layouts: Layouts, reserved: Iterable<string> = []) {
    this.#layouts = layouts
    this.#taken = new Set(reserved)
  }

  /** Appends `_2`, `_3` and so on to a name that is reserved or has another layout. A new type must be defined. */
  assign(preferred: string, fields: readonly Field[]): { name: string; isNew: boolean } {
    const first = this.#firstDefinitions.get(preferred) ?? fields
    this.#firstDefinitions.set(preferred, first)
    const key = `${this.#layouts.idOf(this.#layouts.covers(first, fields) ? first : fields)} ${preferred}`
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
