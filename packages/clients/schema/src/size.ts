import { countJsonValues } from '@ottla/base'
import { type NamedSchema, SchemaError } from './format.ts'

/** For a schema together with its references. Parsers have no budget, so the size of their input is limited. */
const MAX_LENGTH = 4_000_000
const MAX_REFERENCES = 1000

/** `countNodes` counts the parts of one text. Throws SchemaError. */
export function checkSize(
  text: string,
  references: readonly NamedSchema[],
  maxNodes: number,
  countNodes: (text: string) => number,
): void {
  const texts = [text, ...references.map(({ schema }) => schema)]
  const refuse = (limit: string): never => {
    throw new SchemaError('TOO_COMPLEX', `the schema is too large: with its references, it has more than ${limit}`)
  }
  if (references.length > MAX_REFERENCES) refuse(`${MAX_REFERENCES} files`)
  if (texts.reduce((sum, text) => sum + text.length, 0) > MAX_LENGTH) refuse(`${MAX_LENGTH} characters`)
  if (texts.reduce((sum, text) => sum + countNodes(text), 0) > maxNodes) refuse(`${maxNodes} parts`)
}

const MAX_JSON_VALUES = 100_000

/** For Avro and JSON Schema. Throws SchemaError. */
export function checkJsonSchemaSize(text: string, references: readonly NamedSchema[]): void {
  checkSize(text, references, MAX_JSON_VALUES, (source) => countJsonValues(source, MAX_JSON_VALUES))
}
