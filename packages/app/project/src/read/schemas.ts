import { extname, resolve } from 'node:path'
import { stringifyJson } from '@ottla/base'
import { readTextFile } from '@ottla/io-node/text-files'
import {
  type Contract,
  checkContract,
  formats,
  isObject,
  type NamedSchema,
  type Schema,
  type SchemaDefinition,
} from '@ottla/schema'
import { messageOf } from '../error.ts'
import type { Entry } from './entry.ts'

const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'FORWARD',
  'FULL',
  'BACKWARD_TRANSITIVE',
  'FORWARD_TRANSITIVE',
  'FULL_TRANSITIVE',
] as const
const SCHEMA_TYPES = ['AVRO', 'JSON', 'PROTOBUF'] as const
const SCHEMA_TYPE_BY_EXTENSION: Readonly<Record<string, string>> = {
  '.avsc': 'AVRO',
  '.json': 'JSON',
  '.proto': 'PROTOBUF',
}

export type Level = (typeof COMPATIBILITY_LEVELS)[number]

export interface DeclaredSchema {
  readonly location: string
  readonly subject: string
  readonly schemaType: string
  readonly schema: Schema
  readonly template?: SchemaDefinition['template']
  readonly compatibility?: Level | undefined
  readonly contract?: Contract | undefined
  readonly references: readonly { readonly name: string; readonly to: DeclaredSchema }[]
}

/**
 * `typed` has the schemas of typed topics. An entry for one of their subjects can only add a compatibility level, tags
 * and rules.
 */
export async function loadSchemas(
  entries: readonly Entry[],
  typed: readonly DeclaredSchema[],
  dir: string,
): Promise<DeclaredSchema[]> {
  const all = new Map(typed.map((schema) => [schema.subject, schema]))
  for (const entry of entries) {
    const fields = entry.fields(['file', 'schema', 'type', 'compatibility', 'references', 'tags', 'rules'])
    const { key: subject, location } = entry
    const compatibility = fields.compatibility?.oneOf(COMPATIBILITY_LEVELS)
    const known = all.get(subject)
    if (known !== undefined) {
      const other = fields.file ?? fields.schema ?? fields.type ?? fields.references
      other?.fail(`${subject} derives its schema from a typed topic (${known.location}). Remove ${other.key}`)
      all.set(subject, { ...known, compatibility, contract: await parseContract(known, fields) })
      continue
    }
    const { source, text, schemaType } = await readSchemaSource(entry, fields, dir)
    const references = (fields.references?.entries() ?? []).map((reference) => ({
      name: reference.key,
      to:
        all.get(reference.string()) ??
        reference.fail(`subject ${reference.string()} must be declared above the schemas that refer to it`),
    }))
    const schema = source.attempt(() => formats[schemaType]!.parse(text, namedSchemas(references)))
    all.set(subject, {
      location,
      subject,
      schemaType,
      schema,
      compatibility,
      references,
      contract: await parseContract({ schemaType, schema }, fields),
    })
  }
  return [...all.values()]
}

async function parseContract(
  { schemaType, schema }: Pick<DeclaredSchema, 'schemaType' | 'schema'>,
  fields: Partial<Record<'tags' | 'rules', Entry>>,
): Promise<Contract | undefined> {
  const location = fields.rules ?? fields.tags
  if (location === undefined) return undefined
  const tagsOf = (field: Entry): string[] => {
    const all: unknown[] = [field.json()].flat()
    return all.every((tag) => typeof tag === 'string')
      ? all
      : field.fail(`${field.key} requires a tag or a list of tags`)
  }
  const tags = fields.tags && Object.fromEntries(fields.tags.entries().map((field) => [field.key, tagsOf(field)]))
  const given = fields.rules?.json()
  const ruleSet =
    given === undefined || isObject(given) ? given : location.fail('rules must contain lists such as domainRules')
  await checkContract({ schemaType, schema, metadata: { tags: tags ?? {} }, ruleSet }).catch((error: unknown) =>
    location.fail(messageOf(error)),
  )
  return { tags, ruleSet }
}

async function readSchemaSource(
  entry: Entry,
  { file, schema, type }: Partial<Record<'file' | 'schema' | 'type', Entry>>,
  dir: string,
): Promise<{ source: Entry; text: string; schemaType: string }> {
  const source = file ?? schema ?? entry.fail(`${entry.key} requires a file or a schema`)
  if (file !== undefined) schema?.fail(`${entry.key} cannot have both a file and an inline schema`)
  const schemaType =
    type?.oneOf(SCHEMA_TYPES) ??
    SCHEMA_TYPE_BY_EXTENSION[extname(file?.string() ?? '')] ??
    entry.fail(`${entry.key} requires a type: avro, json or protobuf`)
  if (file === undefined) {
    const value = source.json()
    return { source, schemaType, text: typeof value === 'string' ? value : stringifyJson(value) }
  }
  const text = await readTextFile(resolve(dir, file.string())).catch((error: unknown) =>
    file.fail(`cannot read ${file.string()}: ${messageOf(error)}`),
  )
  return { source, schemaType, text }
}

/** The transitive references, in dependency order. */
function namedSchemas(references: DeclaredSchema['references']): NamedSchema[] {
  const all = references.flatMap(({ name, to }) => [...namedSchemas(to.references), { name, schema: to.schema.text }])
  return [...new Map(all.map((reference) => [reference.name, reference])).values()]
}
