/** The topics and schemas that a case expects to exist. */
import type { RegistryClient } from '@ottla/schema'
import type { Environment } from '@ottla/sql'
import type { Case, CaseTopic, Part } from './cases.ts'
import { numberOf, textOf } from './json.ts'
import { register, SCHEMA_TYPES } from './schemas.ts'

const TOPIC_PROPERTY = /kafka_topic\s*=\s*'([\w.-]+)'/i
const UNKNOWN_SCHEMA_ID = 999_999

/** Like ksqlDB's runner, this creates the topic of every declaration that does not configure its own. */
export async function createTopics({ statements, topics = [] }: Case, { kafka }: Environment): Promise<void> {
  const counts = new Map<string, number>()
  for (const statement of statements) {
    const name = TOPIC_PROPERTY.exec(statement)?.[1]
    const createsTopic = /\bas\s+select\b|(partitions|retention_ms|cleanup_policy)\s*=/i.test(statement)
    if (name !== undefined && !createsTopic) counts.set(name, 1)
  }
  const setsPartitions = /partitions\s*=/i.test(statements.join())
  for (const { name, partitions } of topics) {
    if (partitions !== undefined || counts.has(name) || !setsPartitions) counts.set(name, numberOf(partitions ?? 1))
  }
  if (counts.size > 0) {
    await kafka.admin().topics.create(Array.from(counts, ([name, partitions]) => ({ name, partitions })))
  }
}

/** Resolves to the statements of the case, with the ids that the registry has assigned. */
export async function registerSchemas({ statements, topics = [] }: Case, { registry }: Environment): Promise<string[]> {
  // A case without explicit ids relies on the numbering of ksqlDB's mock registry, and means the schema of its topic.
  const ids = new Map<string, number | null>()
  for (const topic of topics) {
    for (const part of ['key', 'value'] as const) {
      ids.set(textOf(topic[`${part}SchemaId`] ?? `${topic.name}-${part}`), await registerPart(topic, part, registry))
    }
  }
  return statements.map((statement) => {
    const topic = (TOPIC_PROPERTY.exec(statement) ?? /create \w+ (\w+)/i.exec(statement))?.[1]
    return statement.replaceAll(/(?<=(key|value)_schema_id\s*=\s*'?)\d+/gi, (id, part: string) =>
      String(ids.get(id) ?? ids.get(`${topic}-${part.toLowerCase()}`) ?? UNKNOWN_SCHEMA_ID),
    )
  })
}

async function registerPart(topic: CaseTopic, part: Part, registry: RegistryClient): Promise<number | null> {
  const schemaType = SCHEMA_TYPES[topic[`${part}Format`]?.toUpperCase() ?? 'AVRO']
  if (!topic[`${part}Schema`] || schemaType === undefined) return null
  const references = topic[`${part}SchemaReferences`] ?? []
  for (const { name, schema } of references) await register(registry, name, { schemaType, schema: textOf(schema) })
  const text = textOf(topic[`${part}Schema`])
  return await register(registry, `${topic.name}-${part}`, {
    schemaType,
    schema: schemaType === 'AVRO' && /^\w+$/.test(text) ? `"${text}"` : text,
    references: references.map(({ name }) => ({ name, subject: name, version: -1 })),
  })
}

export async function deleteFixtures({ kafka, registry }: Environment): Promise<void> {
  const { topics } = kafka.admin()
  const names = (await topics.list()).map(({ name }) => name).filter((name) => !name.startsWith('_'))
  if (names.length > 0) await topics.delete(names)
  const subjects = await registry.request('subjects', 'GET', '/subjects')
  // A referenced subject can only be deleted after the subjects of the topics.
  const topicSubjects = subjects.filter((subject) => /-(key|value)$/.test(subject))
  for (const subject of new Set([...topicSubjects, ...subjects])) {
    await registry.call('DELETE', `/subjects/${encodeURIComponent(subject)}`)
    await registry.call('DELETE', `/subjects/${encodeURIComponent(subject)}?permanent=true`)
  }
}
