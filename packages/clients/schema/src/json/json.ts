import { inDocument } from '../error-location.ts'
import { type NamedSchema, type Problem, type Schema, SchemaError, type SchemaFormat } from '../format.ts'
import { sortedJson } from '../json-text.ts'
import { checkJsonSchemaSize } from '../size.ts'
import { withBudget } from '../work.ts'
import { findJsonSchemaIncompatibilities } from './compatibility.ts'
import { JsonDocument } from './document.ts'
import { DEFERRED_SCHEMA } from './keywords.ts'
import { explainUncheckedKeyword } from './unchecked.ts'
import { findViolation } from './validate.ts'
import { type View, Views } from './view.ts'

export class JsonSchema implements Schema {
  readonly view: View
  readonly text: string
  readonly document: JsonDocument
  /** The schema as other registries see it. */
  readonly #comparedView: View

  constructor(document: JsonDocument) {
    this.document = document
    this.view = inDocument(document.root, () => new Views().buildAll(document))
    this.text = JSON.stringify(document.root)
    this.#comparedView = this.text.includes(DEFERRED_SCHEMA) ? new Views(false).buildAll(document) : this.view
  }

  get normalized(): string {
    return sortedJson(this.document.root)
  }

  get identity(): string {
    return this.text
  }

  textAs(): null {
    return null
  }

  /** Throws SchemaError if the schema has a keyword that cannot be checked. */
  refuseUnchecked(): void {
    const reason = withBudget('parsing', () => explainUncheckedKeyword(this.document))
    if (reason !== null) throw new SchemaError('INVALID_SCHEMA', `the schema cannot be checked: ${reason}`)
  }

  /**
   * Returns the first condition that the value breaks, or null. Throws RangeError if it would apply more than
   * `maxSchemas` parts of the schema, and SchemaError if it needs a keyword that cannot be checked.
   */
  violation(value: unknown, maxSchemas: number = Number.POSITIVE_INFINITY): string | null {
    return findViolation({ document: this.document, schema: this.document.root }, value, '', { left: maxSchemas })
  }

  problemsReading(writer: Schema): readonly Problem[] {
    return withBudget('the comparison', () =>
      findJsonSchemaIncompatibilities(this.#comparedView, (writer as JsonSchema).#comparedView),
    )
  }
}

export function isJson(schema: Schema): schema is JsonSchema {
  return schema instanceof JsonSchema
}

export const jsonFormat: SchemaFormat = {
  parse: (text: string, references: readonly NamedSchema[]): JsonSchema => {
    checkJsonSchemaSize(text, references)
    return withBudget('parsing', () => new JsonSchema(JsonDocument.withReferences(text, references)))
  },
}
