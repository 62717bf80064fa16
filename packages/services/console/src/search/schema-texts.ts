/** Shows keys and values with a schema as JSON. */
import { setTimeout } from 'node:timers/promises'
import type * as Library from '@ottla/schema'
import type { Framed, KnownSchema, Named, RegistryClient, SchemaName } from '@ottla/schema'
import { checkJson, checkText, MAX_DECODED, TooLarge } from '../filter/too-large.ts'
import type { SchemaText } from '../record-types.ts'
import { NO_REGISTRY } from '../schemas/no-registry.ts'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'

/** Bytes may look as if they had a schema. The registry must not be asked about all of them. */
const MAX_WANTED = 20
/** A search waits so long for the registry. Then it goes on without the schemas. */
const WAIT_MS = 2000
const SILENT = 'the schema registry does not respond'
const TOO_LARGE = 'the record is too large to decode'

const NAMES: Readonly<Record<string, string>> = { AVRO: 'Avro', JSON: 'JSON', PROTOBUF: 'Protobuf' }

/** Why a key or value is not decoded. */
export interface Undecoded {
  readonly problem: string
  /** True if a list shows the problem instead of the record. Otherwise it shows the bytes, which may just be binary. */
  readonly replacesRecord: boolean
}

export class SchemaTexts {
  readonly #url: string | null
  /** Loaded with the first record that seems to have a schema. */
  #library: typeof Library | null = null
  #client: RegistryClient | null = null
  /** null: the registry does not have this schema. */
  readonly #known = new Map<string, KnownSchema | null>()
  readonly #wanted = new Map<string, { readonly name: SchemaName; readonly isDoubtful: boolean }>()
  #mayHaveSchemas = false
  /** The last failure of the registry. */
  #failure: string | null = null
  /** Questions that the registry has not answered in time, and that are still open. */
  #overdue = 0

  constructor(url: string | null) {
    this.#url = url
  }

  /**
   * Returns null if the bytes name no schema, and the reason if they name one but are not decoded. `header` is the one
   * that names the schema. Many binary keys only look as if they had a schema. With `isDoubtful`, such bytes leave room
   * for the questions about other schemas. `shown` changes the decoded value.
   */
  read(
    bytes: Buffer | null,
    header: Buffer | null | undefined,
    isDoubtful = false,
    shown?: (value: unknown, writer: Framed) => unknown,
  ): SchemaText | Undecoded | null {
    // Most records begin with a letter or a bracket.
    if (bytes === null || (header === undefined && !(bytes[0]! <= 1 && bytes.length > 4))) return null
    this.#mayHaveSchemas = true
    const named = this.#library?.namedSchema(bytes, header) ?? null
    if (named === null) return null
    const id = idOf(named)
    // No registry gives out this id. Such bytes are usually a small number with 64 bits.
    if (id === '0') return null
    const known = this.schemaOf(named, isDoubtful)
    if (typeof known === 'string') return undecoded(`The bytes name schema ${id}, but ${known}.`, this.#overdue > 0)
    if (known === null) return undecoded(`The bytes name schema ${id}, but the schema registry does not have it.`)
    try {
      const { decoded, framed, readableText } = this.#library!
      if (bytes.length > MAX_DECODED) throw new TooLarge()
      const stored = framed(named, known)
      if (known.schemaType === 'JSON') checkJson(stored.data)
      // With its own keys, the console would show secrets to users who have none. And so it never has to wait.
      const whole = this.#client!.contracts.read(stored, { topic: '', part: 'value', keepsCiphertext: true })
      const value = decoded(whole as Library.Framed)
      checkText(value)
      return {
        schema: `${NAMES[known.schemaType]} schema ${id}`,
        text: readableText(shown === undefined ? value : shown(value, stored)),
      }
    } catch (error) {
      if (error instanceof TooLarge) return undecoded(`The bytes name schema ${id}, but ${TOO_LARGE}.`, true)
      if (error instanceof this.#library!.RuleError)
        return undecoded(`The bytes name schema ${id}, but ${error.message}.`)
      return undecoded(
        `The bytes name the ${NAMES[known.schemaType]} schema ${id}, but do not fit it: ${(error as Error).message}.`,
      )
    }
  }

  /** Returns null if the registry does not have the schema, and the reason if that is not known. */
  schemaOf(named: Named, isDoubtful: boolean): KnownSchema | string | null {
    const id = idOf(named)
    const known = id === '0' ? null : this.#known.get(id)
    if (known !== undefined) return known
    this.#mayHaveSchemas = true
    if (this.#wanted.size < (isDoubtful ? MAX_WANTED / 2 : MAX_WANTED))
      this.#wanted.set(id, { name: named.frame.schema, isDoubtful })
    return this.#whyUnknown()
  }

  /**
   * Loads the schemas that `read` did not have. Resolves to true if another look shows more: a schema, or why it is
   * missing.
   */
  async load(): Promise<boolean> {
    if (!this.#mayHaveSchemas) return false
    if (this.#library === null) {
      this.#library = await import('@ottla/schema')
      if (this.#url === null) this.#failure = NO_REGISTRY
      else this.#client = new this.#library.RegistryClient(this.#url, REGISTRY_TIMEOUT_MS)
      return true
    }
    const wanted = [...this.#wanted]
    this.#wanted.clear()
    // Otherwise each job of a search would wait again.
    if (wanted.length === 0 || this.#overdue > 0 || this.#client === null) return false
    const responses = Promise.all(wanted.map(([id, { name }]) => this.#ask(id, name)))
    const found = await Promise.race([responses, setTimeout(WAIT_MS, null, { ref: false })])
    // Another look also shows that a schema does not exist. After a full list, it would only bring more questions.
    const hasReason =
      wanted.length < MAX_WANTED && wanted.some(([id, { isDoubtful }]) => !isDoubtful && this.#known.has(id))
    if (found !== null) return found.includes(true) || hasReason
    this.#overdue++
    void responses.then(() => this.#overdue--)
    return true
  }

  /** Resolves to true if another look shows more. */
  async #ask(id: string, name: SchemaName): Promise<boolean> {
    try {
      const known = await this.#client!.schema(name)
      // `read` reports a rule that is not valid.
      await (async () => await this.#client!.contracts.prepare(known, 'READ'))().catch(() => {})
      this.#known.set(id, known)
      return true
    } catch (error) {
      if ((error as { readonly status?: number | null }).status === 404) {
        this.#known.set(id, null)
        return false
      }
      // The next search asks again. Only the first failure needs another look, so that the looks end.
      const isFirst = this.#failure === null
      this.#failure = (error as Error).message
      return isFirst
    }
  }

  #whyUnknown(): string {
    return this.#overdue > 0 ? SILENT : (this.#failure ?? 'the schema registry was not asked yet')
  }
}

function idOf({ frame: { schema } }: Named): string {
  return 'id' in schema ? String(schema.id) : schema.guid
}

function undecoded(problem: string, replacesRecord = false): Undecoded {
  return { problem, replacesRecord }
}

export function isUndecoded(result: SchemaText | Undecoded | null): result is Undecoded {
  return result !== null && 'problem' in result
}

/** Returns the header with the name of a schema. */
export function schemaHeader(
  headers: readonly { readonly key: string; readonly value: Buffer | null }[],
  part: 'key' | 'value',
): Buffer | null | undefined {
  return headers.length === 0 ? undefined : headers.findLast(({ key }) => key === `__${part}_schema_id`)?.value
}
