/** Shows keys and values with a schema as JSON. */
import type * as Library from '@ottla/schema'
import type { KnownSchema, RegistryClient, SchemaName } from '@ottla/schema'
import type { SchemaText } from '../record-types.ts'

/** Bytes may look as if they had a schema. The registry must not be asked about all of them. */
const MAX_WANTED = 20

const NAMES: Readonly<Record<string, string>> = { AVRO: 'Avro', JSON: 'JSON', PROTOBUF: 'Protobuf' }

export class SchemaTexts {
  readonly #url: string
  /** Loaded with the first record that seems to have a schema. */
  #library: typeof Library | null = null
  #client: RegistryClient | null = null
  /** null: the registry does not have this schema. */
  readonly #known = new Map<string, KnownSchema | null>()
  readonly #wanted = new Map<string, SchemaName>()
  #mayHaveSchemas = false
  /** The last failure of the registry. */
  #failure = 'the schema registry was not asked yet'

  constructor(url: string) {
    this.#url = url
  }

  /** Returns null if the record has no schema, or one that is not loaded yet. `header` is the one that names the schema. */
  textOf(bytes: Buffer | null, header: Buffer | null | undefined): SchemaText | null {
    const found = this.read(bytes, header)
    return typeof found === 'string' ? null : found
  }

  /** Like `textOf`. But for bytes that only seem to have a schema, it returns the reason why they are not decoded. */
  read(bytes: Buffer | null, header: Buffer | null | undefined): SchemaText | string | null {
    // Most records begin with a letter or a bracket.
    if (bytes === null || (header === undefined && !(bytes[0]! <= 1 && bytes.length > 4))) return null
    this.#mayHaveSchemas = true
    const named = this.#library?.namedSchema(bytes, header) ?? null
    if (named === null) return null
    const name = named.frame.schema
    const id = 'id' in name ? String(name.id) : name.guid
    const known = this.#known.get(id)
    if (known === undefined && this.#wanted.size < MAX_WANTED) this.#wanted.set(id, name)
    if (known === undefined) return `The bytes name schema ${id}, but ${this.#failure}.`
    if (known === null) return `The bytes name schema ${id}, but the schema registry does not have it.`
    try {
      const { decoded, framed, readableText } = this.#library!
      return { schema: `${NAMES[known.schemaType]} schema ${id}`, text: readableText(decoded(framed(named, known))) }
    } catch (error) {
      return `The bytes name the ${NAMES[known.schemaType]} schema ${id}, but do not fit it: ${(error as Error).message}.`
    }
  }

  /** Loads the schemas that `textOf` did not have. Resolves to true if there are new ones, so that another look shows more. */
  async load(): Promise<boolean> {
    if (!this.#mayHaveSchemas) return false
    if (this.#library === null) {
      this.#library = await import('@ottla/schema')
      this.#client = new this.#library.RegistryClient(this.#url)
      return true
    }
    const wanted = [...this.#wanted]
    this.#wanted.clear()
    const found = await Promise.all(
      wanted.map(async ([id, name]) => {
        try {
          this.#known.set(id, await this.#client!.schema(name))
          return true
        } catch (error) {
          // If the registry does not answer, the next search asks again.
          if ((error as { readonly status?: number | null }).status === 404) this.#known.set(id, null)
          else this.#failure = (error as Error).message
          return false
        }
      }),
    )
    return found.includes(true)
  }
}

/** Returns the header with the name of a schema. */
export function schemaHeader(
  headers: readonly { readonly key: string; readonly value: Buffer | null }[],
  part: 'key' | 'value',
): Buffer | null | undefined {
  return headers.length === 0 ? undefined : headers.find(({ key }) => key === `__${part}_schema_id`)?.value
}
