/** What a capture declares about each topic that it keeps equal to a database table. See docs/design/services.md. */
import { TABLES_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import * as v from 'valibot'
import { TopicStore } from './store/topic-store.ts'

export interface TableDescriptor {
  readonly connector: string
  /** Qualified by its schema or database. */
  readonly table: string
  /** The descriptor says nothing about another topic of the same name, such as a restored one. */
  readonly topicId: string
  /** By partition: every row has a record from this offset on. null until the topic has all rows. */
  readonly startOffsets: readonly number[] | null
  /** Changes after a resync, because a copy may then have rows that the topic will never delete. */
  readonly generation: string
  /** Identifies the last request for a resync that has been completed. */
  readonly request: string
  /** The progress of reading the table. null while the capture only follows the log. */
  readonly rowsRead: number | null
}

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const descriptorSchema = v.object({
  connector: v.string(),
  table: v.string(),
  topicId: v.string(),
  startOffsets: v.nullable(v.array(count)),
  generation: v.string(),
  request: v.string(),
  rowsRead: v.nullable(count),
})

/** Keyed by topic. */
export function openTableDescriptors(kafka: Kafka): TopicStore<TableDescriptor> {
  return new TopicStore(kafka, { topic: TABLES_TOPIC, partition: 0, parse: (json) => v.parse(descriptorSchema, json) })
}
