import type { NamedSchema, Problem, Schema, SchemaFormat } from '../format.ts'
import { sortedJson } from '../json-text.ts'
import { checkJsonSchemaSize } from '../size.ts'
import { withBudget } from '../work.ts'
import { jsonProblems } from './compatibility.ts'
import { JsonDocument } from './document.ts'
import { type View, Views } from './view.ts'

export class JsonSchema implements Schema {
  readonly view: View
  readonly text: string
  readonly document: JsonDocument

  constructor(document: JsonDocument) {
    this.document = document
    this.view = new Views().whole(document)
    this.text = JSON.stringify(document.root)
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

  problemsReading(writer: Schema): readonly Problem[] {
    return withBudget('the comparison', () => jsonProblems(this.view, (writer as JsonSchema).view))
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
