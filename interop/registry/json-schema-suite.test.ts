// The official test suite of JSON Schema: all required cases of five drafts.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { jsonNumber, parseJson, parseJsonNumbers, stringifyJson } from '@ottla/base'
import { formats, type JsonSchema, type NamedSchema, SchemaError } from '@ottla/schema'
import { expect, test } from 'vitest'
import { jsonSchemaSuite } from '../harness/cache.ts'

interface Group {
  readonly description: string
  readonly schema: object | boolean
  readonly tests: readonly { readonly description: string; readonly data: unknown; readonly valid: boolean }[]
}

/** They refer to the meta-schema. A registry fetches no schemas, so it refuses them. */
const META = ['validate definition against metaschema', 'remote ref, containing refs itself']
/** A meta-schema cannot turn keywords off. */
const NEWER = [...META, 'schema that uses custom metaschema with with no validation vocabulary']

/** The folder, its `$schema`, and the groups whose schema is refused or has a wrong result. */
const DRAFTS: readonly (readonly [string, string, readonly string[]])[] = [
  ['draft4', 'http://json-schema.org/draft-04/schema#', META],
  ['draft6', 'http://json-schema.org/draft-06/schema#', META],
  ['draft7', 'http://json-schema.org/draft-07/schema#', META],
  ['draft2019-09', 'https://json-schema.org/draft/2019-09/schema', NEWER],
  ['draft2020-12', 'https://json-schema.org/draft/2020-12/schema', NEWER],
]

const jsonFiles = (folder: string, recursive: boolean): string[] =>
  readdirSync(folder, { recursive, encoding: 'utf8' }).filter((name) => name.endsWith('.json'))

/** The suite expects these files on a web server. In a registry, they are references. */
function remotes(): NamedSchema[] {
  const folder = join(jsonSchemaSuite, 'remotes')
  return jsonFiles(folder, true).map((name) => ({
    name: `http://localhost:1234/${name}`,
    schema: readFileSync(join(folder, name), 'utf8'),
  }))
}

function wrongCases({ schema, tests }: Group, $schema: string, references: readonly NamedSchema[]): number {
  try {
    const text = stringifyJson(typeof schema === 'boolean' ? schema : { $schema, ...schema })
    const parsed = formats['JSON']!.parse(text, references) as JsonSchema
    return tests.filter(({ data, valid }) => (parsed.violation(parseJson(stringifyJson(data))) === null) !== valid)
      .length
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error
    return tests.length
  }
}

test.each(DRAFTS)('%s', (draft, $schema, known) => {
  const folder = join(jsonSchemaSuite, 'tests', draft)
  const groups = jsonFiles(folder, false).flatMap(
    (name) => parseJsonNumbers(readFileSync(join(folder, name), 'utf8'), (_, source) => jsonNumber(source)) as Group[],
  )
  const references = remotes()
  const wrong = groups.map((group) => wrongCases(group, $schema, references))
  const cases = groups.flatMap(({ tests }) => tests).length
  console.log(`${draft}: ${wrong.reduce((left, one) => left - one, cases)} of ${cases} cases are right`)
  expect(cases).toBeGreaterThan(500)
  expect(groups.filter((_, at) => wrong[at]! > 0).map(({ description }) => description)).toEqual(known)
})
