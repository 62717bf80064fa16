/** Resolves the names in a statement for one caller. All users share one catalog, and its names overlap with topics. */
import type { Kafka } from '@ottla/client'
import {
  ambiguousName,
  type Catalog,
  type Command,
  type Source,
  SqlError,
  type Statement,
  sourceNamesOf,
} from '@ottla/sql'
import type { Call } from '../call.ts'
import { isAuthorOf } from './authors.ts'
import { Rights } from './rights.ts'

type Name = Parameters<Catalog['source']>[0]

/** The names that a statement reads from, writes to or describes. */
export function namesIn(statement: Statement): Name[] {
  if (statement.type === 'explain') return 'type' in statement.subject ? namesIn(statement.subject) : []
  const select = 'select' in statement ? statement.select : null
  const sources = select === null ? [] : sourceNamesOf(select)
  const hasTarget =
    statement.type === 'insert values' || statement.type === 'insert select' || statement.type === 'describe'
  return [...sources, ...(hasTarget ? [statement.name] : [])]
}

/**
 * The catalog in which the caller may resolve these names. Call it before planning, whose errors reveal columns.
 * Rejects if the caller may not see a declaration, or if one would silently take the place of a topic.
 */
export async function catalogFor(
  names: readonly Name[],
  call: Call,
  catalog: Catalog = call.server.log.catalog,
): Promise<Catalog> {
  if (call.caller.id === '') return catalog
  const declared = names.flatMap((name) => {
    const source = catalog.source(name)
    return source === undefined ? [] : { text: name.text, source }
  })
  const rights = await Rights.of(
    call.caller.kafka,
    declared.flatMap(({ text, source }) => [text, source.topic]),
  )
  const hidden: string[] = []
  for (const { text, source } of declared) {
    const isAlsoTopic = text !== source.topic && rights.maySee(text) && rights.exists(text)
    if (rights.maySee(source.topic)) {
      if (isAlsoTopic && !mayShadow(source, text, call)) throw ambiguousName(text, source)
    } else if (isAlsoTopic) {
      hidden.push(source.name)
    } else {
      rights.authorize('READ', source.topic)
    }
  }
  return catalog.without(hidden)
}

/** Call before planning, whose errors describe what `create or replace` would replace. Rejects with ServerError. */
export async function authorizeReplacement(statement: Statement, catalog: Catalog, call: Call): Promise<void> {
  const create = statement.type === 'explain' && 'type' in statement.subject ? statement.subject : statement
  if (create.type !== 'create' || create.ifExists !== 'replace' || call.caller.id === '') return
  const topics = [catalog.source(create.name), catalog.sources.get(create.name.text)].flatMap((source) =>
    source === undefined || isAuthorOf(call.server.log.sourceEntries.get(source.name), call) ? [] : source.topic,
  )
  const rights = await Rights.of(call.caller.kafka, topics)
  for (const topic of topics) {
    if (!rights.maySee(topic)) rights.authorize('WRITE', topic)
  }
}

/** An unquoted name prefers the upper-case declaration, which would capture the statements meant for another. */
export function refuseCaseVariant(command: Command, call: Call): void {
  if (command.type !== 'create') return
  const { name } = command.source
  for (const [other, entry] of call.server.log.sourceEntries) {
    if (!isAuthorOf(entry, call) && other !== name && other.toUpperCase() === name.toUpperCase()) {
      throw new SqlError(`${name} differs only in case from a declaration of another user. Choose another name`)
    }
  }
}

export function mayShadow({ name }: Source, topic: string, call: Call): boolean {
  const entry = call.server.log.sourceEntries.get(name)
  return call.caller.id === '' || isAuthorOf(entry, call) || entry?.shadows?.includes(topic) === true
}

/** Returns a lookup of the existing topics whose names resolve to a declaration over another topic. */
export async function createShadowedTopicLookup(kafka: Kafka): Promise<(source: Source) => string[]> {
  const byName = new Map<string, string[]>()
  for (const { name } of await kafka.admin().topics.list({ internal: true })) {
    for (const key of new Set([name, name.toUpperCase()])) byName.set(key, [...(byName.get(key) ?? []), name])
  }
  return ({ name, topic }) => (byName.get(name) ?? []).filter((candidate) => candidate !== topic)
}
