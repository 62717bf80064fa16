/** Schemas of zod, valibot, ArkType and others. See standardschema.dev for both specifications that are used here. */
import { after, Decimal, mayLoseDigits, parseJson, stringifyJson } from '@ottla/base'
import { toJsonSchema } from '@valibot/to-json-schema'
import { SchemaError } from '../format.ts'
import type { JsonObject } from '../json-text.ts'
import { isPlainObject } from '../plain-object.ts'
import { type SchemaTemplate, toTemplate } from './schema-template.ts'
import { type Context } from './serde.ts'

interface Issue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

type Result<T> = { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly Issue[] }

/** A schema of a library that implements Standard Schema, version 1. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => Result<Output> | Promise<Result<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

type Side = 'input' | 'output'
type Converters = Record<Side, (options: object) => object>

export function isStandardSchema(schema: unknown): schema is StandardSchema {
  const standard = (schema as Partial<StandardSchema> | null | undefined)?.['~standard']
  // The result of `z.toJSONSchema` has this property too, but hidden. It is a JSON Schema, which the caller may change.
  const isConverted = isPlainObject(schema) && Object.hasOwn(schema, '$schema')
  return typeof standard?.validate === 'function' && !isConverted
}

/** Confluent's serializers understand this draft in all their versions. */
const TARGET_DRAFT = 'draft-07'
/** These libraries throw for a custom check unless they are told to leave it out. */
const LIBRARY_OPTIONS: Readonly<Record<string, object>> = {
  arktype: { fallback: { predicate: ({ base }: { readonly base: object }) => base } },
  valibot: {
    errorMode: 'ignore',
    // The converter does not distinguish a loose object from one that strips.
    overrideSchema: ({ valibotSchema, jsonSchema }: Record<'valibotSchema' | 'jsonSchema', JsonObject>) =>
      valibotSchema['type'] === 'loose_object' ? { ...jsonSchema, additionalProperties: true } : undefined,
  },
}
/** Their objects strip unknown properties by default. */
const STRIPPING_VENDORS = ['zod', 'valibot']

function convertSchema(schema: StandardSchema, side: Side): object {
  const { vendor, jsonSchema } = schema['~standard'] as { readonly vendor: string; readonly jsonSchema?: Converters }
  const libraryOptions = LIBRARY_OPTIONS[vendor]
  if (jsonSchema !== undefined) return jsonSchema[side]({ target: TARGET_DRAFT, libraryOptions })
  if (vendor !== 'valibot' || !('kind' in schema)) throw new Error('it does not implement Standard JSON Schema')
  return toJsonSchema(schema as never, { target: TARGET_DRAFT, typeMode: side, ...libraryOptions })
}

/** Describes the input of the schema, which is what a record must match. Throws SchemaError. */
export function templateOf(schema: StandardSchema): SchemaTemplate {
  try {
    const input = JSON.parse(JSON.stringify(convertSchema(schema, 'input'))) as JsonObject
    return toTemplate(input, STRIPPING_VENDORS.includes(schema['~standard'].vendor))
  } catch (error) {
    throw new SchemaError(
      'INVALID_SCHEMA',
      `the ${schema['~standard'].vendor} schema cannot be converted to JSON Schema: ${(error as Error).message}. Use only JSON types, for example z.iso.datetime() for a time, or pass the JSON Schema too: json(schema, { jsonSchema })`,
    )
  }
}

/** Whether a transformation may leave undeclared properties in a record. zod fails to convert the output of one. */
export function mayTransform(schema: StandardSchema): boolean {
  const { vendor } = schema['~standard']
  if (vendor !== 'zod') return STRIPPING_VENDORS.includes(vendor)
  try {
    convertSchema(schema, 'output')
    return false
  } catch {
    return true
  }
}

/** `z.number()` rejects a bigint, so a large integer is a number if JavaScript writes that number in the same way. */
export function parseForValidation(text: string): unknown {
  const value = parseJson(text)
  return mayLoseDigits(text) ? withNumbers(value) : value
}

function withNumbers(value: unknown): unknown {
  if (typeof value === 'bigint') return String(Number(value)) === String(value) ? Number(value) : value
  if (Array.isArray(value)) return value.map(withNumbers)
  if (!isPlainObject(value) || value instanceof Decimal) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withNumbers(item)]))
}

/** Returns the output of the schema. Throws TypeError with the first issues. */
export function validateOrThrow(schema: StandardSchema, value: unknown): unknown {
  return after(validate(schema, value), (result) => {
    if (result.issues === undefined) return result.value
    const described = Array.from(result.issues.slice(0, 3), ({ message, path = [] }) => {
      const location = Array.from(path, (part) => String(typeof part === 'object' ? part.key : part)).join('.')
      return location === '' ? message : `${location}: ${message}`
    })
    throw new TypeError(`the value does not match its schema: ${described.join('; ')}`)
  })
}

function validate(schema: StandardSchema, value: unknown): Result<unknown> | Promise<Result<unknown>> {
  return schema['~standard'].validate(value)
}

/**
 * Returns JSON from which a reader gets the output for this value. That is the output itself, with its defaults and
 * without unknown properties. If a transformation would change it again, it is the input. `strip` removes
 * the properties that the JSON Schema does not declare.
 */
export function validatedJson(
  schema: StandardSchema,
  value: unknown,
  context: Context,
  parse: (text: string) => unknown,
  strip: ((text: string) => string) | null,
): string | Promise<string> {
  return after(validateOrThrow(schema, value), (output) => {
    const ifRoundTrips = (text: string): string | null | Promise<string | null> =>
      after(validate(schema, parse(text)), (read) => (!read.issues && isDeepEqual(read.value, output) ? text : null))
    const textIfRoundTrips = (written: unknown): string | null | Promise<string | null> => {
      const text = stringifyJson(written) as string | undefined
      if (text === undefined) return null
      const stripped = strip?.(text) ?? text
      // A preprocessing step may depend on an undeclared property.
      return stripped === text
        ? ifRoundTrips(text)
        : after(ifRoundTrips(stripped), (kept) => kept ?? ifRoundTrips(text))
    }
    return after(textIfRoundTrips(output), (text) => {
      if (text !== null) return text
      if (context.isInternal === true) {
        throw new TypeError(
          `the value would change on a round trip through "${context.topic}", because its schema transforms it or JSON cannot represent its type. Set another serde for the step with \`{ ${context.part}: ... }\``,
        )
      }
      return after(textIfRoundTrips(value), (given) => given ?? throwNotRoundTrippable())
    })
  })
}

function throwNotRoundTrippable(): never {
  throw new TypeError(
    'the value matches its schema, but would change on a round trip through JSON. Use only JSON types, for example a string instead of a Date',
  )
}

/** Deep equality. A missing property is the same as an undefined one. */
function isDeepEqual(value: unknown, other: unknown): boolean {
  if (value === other) return true
  if (typeof value !== 'object' || typeof other !== 'object' || value === null || other === null) return false
  if (isPlainObject(value) && isPlainObject(other)) return hasSameProperties(value, other)
  if (value.constructor !== other.constructor) return false
  if (value instanceof Map || value instanceof Set) return isDeepEqual([...value], [...(other as Set<unknown>)])
  return 'toJSON' in value ? stringifyJson(value) === stringifyJson(other) : hasSameProperties(value, other)
}

function hasSameProperties(value: object, other: object): boolean {
  const [left, right] = [value, other] as Record<string, unknown>[]
  return Object.keys({ ...value, ...other }).every((name) => isDeepEqual(left![name], right![name]))
}
