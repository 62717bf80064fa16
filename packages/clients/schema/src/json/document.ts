/** A JSON Schema with its references. */
import { type NamedSchema, SchemaError } from '../format.ts'
import { isObject, type JsonObject, parseJson } from '../json-text.ts'

const MAX_DEPTH = 500

export class JsonDocument {
  readonly root: unknown
  /** Schemas with an `$id` or `$anchor` of their own. */
  readonly #named = new Map<string, unknown>()
  readonly #others: ReadonlyMap<string, JsonDocument>

  /** Throws SchemaError. */
  constructor(text: string, others: ReadonlyMap<string, JsonDocument>) {
    try {
      this.root = parseJson(text)
    } catch (error) {
      throw new SchemaError(`the schema is not JSON: ${(error as Error).message}`)
    }
    this.#others = others
    this.#collect(this.root, 0)
  }

  static withReferences(text: string, references: readonly NamedSchema[]): JsonDocument {
    const others = new Map<string, JsonDocument>()
    for (const { name, schema } of references) others.set(name, new JsonDocument(schema, others))
    return new JsonDocument(text, others)
  }

  /** Finds the schema that `$ref` names. Throws SchemaError. */
  find(reference: string): { readonly document: JsonDocument; readonly schema: unknown } {
    const [address = '', fragment = ''] = reference.split('#')
    const inside = this.#named.get(reference) ?? this.#named.get(address)
    if (fragment === '' && inside !== undefined) return { document: this, schema: inside }
    const document = address === '' || inside === this.root ? this : this.#other(address)
    const start = inside === undefined || address === '' ? document.root : inside
    const schema = fragment.startsWith('/')
      ? pointed(start, fragment)
      : fragment === ''
        ? start
        : document.#named.get(`#${fragment}`)
    if (schema === undefined) throw new SchemaError(`the schema has no "${reference}"`)
    return { document, schema }
  }

  /** References have the names that clients have given them: a URI, or only its last part. */
  #other(address: string): JsonDocument {
    const last = address.slice(address.lastIndexOf('/') + 1)
    const found = this.#others.get(address) ?? this.#others.get(last)
    if (found === undefined) throw new SchemaError(`there is no reference with the name "${address}"`)
    return found
  }

  #collect(schema: unknown, depth: number): void {
    if (depth > MAX_DEPTH) throw new SchemaError(`the schema has more than ${MAX_DEPTH} levels`)
    if (Array.isArray(schema)) for (const one of schema) this.#collect(one, depth + 1)
    if (!isObject(schema)) return
    const { $id, $anchor } = schema
    if (typeof $id === 'string') this.#named.set($id.replace(/#$/, ''), schema)
    if (typeof $anchor === 'string') this.#named.set(`#${$anchor}`, schema)
    for (const one of Object.values(schema)) this.#collect(one, depth + 1)
  }
}

function pointed(start: unknown, pointer: string): unknown {
  let found = start
  for (const part of pointer.split('/').slice(1)) {
    const key = decodeURIComponent(part).replaceAll('~1', '/').replaceAll('~0', '~')
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, key)) return undefined
    found = (found as JsonObject)[key]
  }
  return found
}
