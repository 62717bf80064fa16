import { inDocument } from '../error-location.ts'
import { type NamedSchema, type Problem, type Schema, SchemaError, type SchemaFormat } from '../format.ts'
import { parseJson } from '../json-text.ts'
import { checkJsonSchemaSize } from '../size.ts'
import { withBudget } from '../work.ts'
import { avroProblems } from './compatibility.ts'
import { AvroParser } from './parse.ts'
import type { Avro, NamedType } from './types.ts'
import { writeAvro } from './write.ts'

export class AvroSchema implements Schema {
  readonly type: Avro
  readonly text: string
  readonly #referencedTypes: readonly NamedType[]

  constructor(type: Avro, referencedTypes: readonly NamedType[]) {
    this.type = type
    this.#referencedTypes = referencedTypes
    this.text = writeAvro(type, referencedTypes, false)
  }

  get normalized(): string {
    return writeAvro(this.type, this.#referencedTypes, true)
  }

  get identity(): string {
    return this.text
  }

  textAs(): null {
    return null
  }

  problemsReading(writer: Schema): readonly Problem[] {
    return withBudget('the comparison', () => avroProblems(this.type, (writer as AvroSchema).type))
  }
}

export function isAvro(schema: Schema): schema is AvroSchema {
  return schema instanceof AvroSchema
}

export const avroFormat: SchemaFormat = {
  parse(text: string, references: readonly NamedSchema[], isStored = false): AvroSchema {
    checkJsonSchemaSize(text, references)
    let names: ReadonlyMap<string, NamedType> = new Map()
    for (const { schema } of references) {
      const parser = new AvroParser(names, false)
      parser.parse(parseSchemaJson(schema))
      names = parser.names
    }
    const json = parseSchemaJson(text)
    const type = inDocument(json, () => new AvroParser(names, !isStored).parse(json))
    return new AvroSchema(type, [...names.values()])
  },
}

const STRING_OR_COMMENT = /"[^"\\]*(?:\\.[^"\\]*)*(?:"|\\?$)|\/\/[^\n\r]*|\/\*.*?(?:\*\/|$)/gs

/** An unquoted `string` is a valid schema too. Java's parser also accepts comments. */
function parseSchemaJson(given: string): unknown {
  const isComment = (part: string): boolean => part.startsWith('//') || (part.startsWith('/*') && part.endsWith('*/'))
  const text = given.replace(STRING_OR_COMMENT, (part) => (isComment(part) ? ' ' : part))
  if (/^\s*\w+\s*$/.test(text)) return text.trim()
  try {
    return parseJson(text)
  } catch (error) {
    throw new SchemaError('INVALID_SCHEMA', `the schema is not valid JSON: ${(error as Error).message}`)
  }
}
