/** Imports the application's typed topics, so that each schema is defined only once. */
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { formats, type SchemaDefinition } from '@ottla/schema'
import { messageOf } from '../error.ts'
import type { Entry } from './entry.ts'
import type { DeclaredSchema } from './schemas.ts'

interface Serde {
  readonly serialize?: unknown
  readonly definition?: SchemaDefinition
}

interface TypedTopic {
  readonly name: string
  readonly key: Serde
  readonly value: Serde
}

export async function loadTypedTopics(
  modules: readonly Entry[],
  dir: string,
): Promise<{ topics: { location: string; name: string }[]; schemas: DeclaredSchema[] }> {
  const topics = new Map<string, { location: string; name: string }>()
  const schemas = new Map<string, DeclaredSchema>()
  for (const entry of modules) {
    const { location } = entry
    const exported = await load(resolve(dir, entry.string())).catch((error: unknown) =>
      entry.fail(`cannot import ${entry.string()}: ${messageOf(error).split('\n')[0]}`),
    )
    const found = Object.values(exported).filter(isTopic)
    if (found.length === 0) entry.fail(`${entry.string()} exports no typed topic. Export the result of topic(...)`)
    for (const topic of found) {
      topics.set(topic.name, { location, name: topic.name })
      for (const part of ['key', 'value'] as const) {
        if (topic[part].definition === undefined) continue
        const { schemaType, text, template, subject = `${topic.name}-${part}` } = topic[part].definition
        const schema = entry.attempt(() => formats[schemaType]!.parse(text, []))
        const other = schemas.get(subject)?.schema ?? schema
        if (other.identity !== schema.identity) entry.fail(`two typed topics have different schemas for ${subject}`)
        schemas.set(subject, { location, subject, schemaType, schema, template, references: [] })
      }
    }
  }
  return { topics: [...topics.values()], schemas: [...schemas.values()] }
}

/** Jest has no `import()` without a flag, but its `require` uses the transforms of the project. */
async function load(path: string): Promise<Record<string, unknown>> {
  const isJest =
    process.env['JEST_WORKER_ID'] !== undefined &&
    !/experimental-vm-modules/.test(`${process.execArgv.join()} ${process.env['NODE_OPTIONS']}`)
  return (isJest ? createRequire(path)(path) : await import(pathToFileURL(path).href)) as Record<string, unknown>
}

function isTopic(value: unknown): value is TypedTopic {
  const { name, key, value: serde } = (value ?? {}) as Partial<TypedTopic>
  return typeof name === 'string' && typeof key?.serialize === 'function' && typeof serde?.serialize === 'function'
}
