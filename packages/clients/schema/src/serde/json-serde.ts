import {
  after,
  assertOptions,
  type ExactNumbers,
  jsonParserFor,
  mayLoseDigits,
  option,
  parseJson,
  refuseChangedByJson,
  stringifyJson,
} from '@ottla/base'
import { SchemaError } from '../format.ts'
import { type JsonSchema, jsonFormat } from '../json/json.ts'
import { stripUndeclared } from '../json/strip.ts'
import { isPlainObject } from '../plain-object.ts'
import { decodeValue } from './decode.ts'
import { fitTemplate } from './schema-template.ts'
import {
  createSerde,
  type Format,
  type NumberOptions,
  type SchemaSerde,
  SERDE_OPTIONS,
  type SerdeOptions,
} from './serde.ts'
import {
  isStandardSchema,
  mayTransform,
  parseForValidation,
  type StandardSchema,
  templateOf,
  validatedJson,
  validateOrThrow,
} from './standard-schema.ts'

/** A JSON Schema has at least one of these keywords. */
const KEYWORDS = ['$schema', '$ref', 'type', 'properties', 'items', 'enum', 'const', 'anyOf', 'oneOf', 'allOf'] as const
const TYPES: readonly unknown[] = ['null', 'boolean', 'object', 'array', 'number', 'integer', 'string']

type Keyword = (typeof KEYWORDS)[number]

/** An object with one of the keywords. The types of libraries for JSON Schema have only optional properties. */
type JsonSchemaObject =
  | ({ [Name in Keyword]: Readonly<Record<Name, unknown>> }[Keyword] & Readonly<Record<string, unknown>>)
  | { readonly $schema?: string | undefined; readonly type?: string | readonly string[] | undefined }

export interface StandardSchemaOptions extends SerdeOptions, NumberOptions {
  /** The JSON Schema for the registry. Default: the library converts its schema. */
  readonly jsonSchema?: object | string
}

/**
 * JSON that must fit a schema, when it is written and when it is read. The schema is one of these:
 *
 * - A Standard Schema, for example of zod, valibot or ArkType. TypeScript knows its types, and the registry gets its
 *   JSON Schema. `send` takes its input, and consumers get its output.
 * - A JSON Schema, as an object or a string. A value that needs a keyword which cannot be checked is rejected with
 *   SchemaError.
 *
 * Reading a number that a double cannot hold throws RangeError, unless `exactNumbers` is set.
 *
 * Throws SchemaError for anything else, and if a Standard Schema has a type that JSON does not have.
 *
 *     const orders = topic('orders', { value: json(z.object({ id: z.string(), total: z.number() })) })
 */
export function json<Output, Input = Output>(
  schema: StandardSchema<Input, Output>,
  options?: StandardSchemaOptions,
): SchemaSerde<Output, Input>
export function json<T>(
  schema: JsonSchemaObject | string,
  options?: SerdeOptions & NumberOptions<false>,
): SchemaSerde<T>
export function json<T>(
  schema: JsonSchemaObject | string,
  options: SerdeOptions & NumberOptions,
): SchemaSerde<ExactNumbers<T>>
export function json(schema: object | string, options: StandardSchemaOptions = {}): SchemaSerde<unknown> {
  assertOptions('`json`', options, { ...SERDE_OPTIONS, jsonSchema: option.anyOf(option.object, option.string) })
  const { exactNumbers } = options
  if (!isStandardSchema(schema)) return createSerde(options, validatingFormat(parseJsonSchema(schema), exactNumbers))
  const parse = exactNumbers === true ? parseForValidation : jsonParserFor(exactNumbers)
  const template = options.jsonSchema === undefined ? templateOf(schema) : undefined
  const jsonSchema = parseJsonSchema(options.jsonSchema ?? fitTemplate(template!))
  const strip =
    template !== undefined && mayTransform(schema)
      ? (text: string): string => stringifyJson(stripUndeclared(jsonSchema.view, parseJson(text)))
      : null
  return createSerde(options, {
    schemaType: 'JSON',
    schema: jsonSchema,
    template,
    indexes: null,
    encode: (value, context) => after(validatedJson(schema, value, context, parse, strip), (text) => Buffer.from(text)),
    decode: ({ data }) => validateOrThrow(schema, parse(data.toString())),
  })
}

function validatingFormat(schema: JsonSchema, exactNumbers: boolean | undefined): Format {
  const parse = jsonParserFor(exactNumbers)
  const assertValid = (value: unknown): unknown => {
    const problem = schema.violation(value)
    if (problem !== null) throw new TypeError(problem)
    return value
  }
  return {
    schemaType: 'JSON',
    schema,
    indexes: null,
    // Dates and other objects become JSON first, because the schema describes that.
    encode: (value, { isInternal, topic }) => {
      const text = stringifyJson(value)
      if (isInternal === true) refuseChangedByJson(value, topic, exactNumbers === true)
      assertValid(parseJson(text))
      return Buffer.from(text)
    },
    decode: (framed) => {
      // The schema applies to the stored digits, as in the broker. Rounding could move a value across a bound.
      const exact = assertValid(decodeValue(framed))
      if (exactNumbers === true) return exact
      const text = framed.data.toString()
      return mayLoseDigits(text) ? parse(text) : exact
    },
  }
}

function parseJsonSchema(schema: object | string): JsonSchema {
  const problem = typeof schema === 'string' ? null : whyNoJsonSchema(schema)
  if (problem !== null) {
    throw new SchemaError(
      'INVALID_SCHEMA',
      `json() requires a Standard Schema, such as z.object({ ... }), or a JSON Schema, but ${problem}. For JSON without a schema, use json() from ottla/client`,
    )
  }
  return jsonFormat.parse(typeof schema === 'string' ? schema : JSON.stringify(schema), []) as JsonSchema
}

/** Every object is a valid JSON Schema, because unknown keywords are ignored. But it would check nothing. */
function whyNoJsonSchema(schema: unknown): string | null {
  if (!isPlainObject(schema)) return schema === undefined ? 'none was given' : 'this is not a plain object'
  if (!KEYWORDS.some((name) => name in schema)) return 'this object has no keyword such as "type" or "properties"'
  const { type = [] } = schema as { readonly type?: unknown }
  if (![type].flat().every((name) => TYPES.includes(name))) {
    return type === 'record' ? 'this is an Avro schema: use avro()' : 'its "type" is not a JSON Schema type'
  }
  return hasOnlyJson(schema) ? null : "this object contains a function or a validation library's schema"
}

function hasOnlyJson(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value !== 'function'
  return !isStandardSchema(value) && Object.values(value).every(hasOnlyJson)
}
