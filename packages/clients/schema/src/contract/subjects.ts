import { recordNameOf, type SchemaRoot } from './fields.ts'

/** True if the subject belongs to the owner of a topic. All other subjects belong to the owner of the registry. */
export function isTopicSubject(subject: string): boolean {
  return /^[\w.-]+-(?:key|value)$/.test(subject)
}

/**
 * The subjects of TopicRecordNameStrategy and RecordNameStrategy. Any writer can choose a record's name, so names that
 * could select a context, another route or the subject of a topic are ignored.
 */
export function recordNameSubjects(topic: string, schemaRoot: SchemaRoot): string[] {
  const name: unknown = recordNameOf(schemaRoot)
  if (typeof name !== 'string' || !/^\w(?:[\w. -]{0,253}\w)?$/.test(name)) return []
  return [`${topic}-${name}`, name].filter((subject) => !isTopicSubject(subject))
}
