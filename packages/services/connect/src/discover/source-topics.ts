/** The settings with which a source writes a table to a topic. */
import { TABLE_TOMBSTONE_RETENTION_MS } from '@ottla/base/system-topics'
import type { Props } from '../config/read.ts'
import { JSON_CONVERTER, type PlanOptions, registryConverterProps } from './plan.ts'

/** Apache Kafka's worker requires the two counts. -1 selects the broker's default. */
export const COMPACTED_TOPIC_PROPS: Props = {
  'topic.creation.default.partitions': '-1',
  'topic.creation.default.replication.factor': '-1',
  'topic.creation.default.cleanup.policy': 'compact',
  'topic.creation.default.delete.retention.ms': `${TABLE_TOMBSTONE_RETENTION_MS}`,
}

/** A converter that preserves column types: Avro if there is a registry, and otherwise JSON with embedded schemas. */
export function typedConverterProps(part: 'key' | 'value', { registryUrl }: PlanOptions): Props {
  const converter = `${part}.converter`
  if (registryUrl === undefined) {
    return { [converter]: JSON_CONVERTER, [`${converter}.schemas.enable`]: 'true' }
  }
  return {
    ...registryConverterProps(part, 'AVRO', registryUrl),
    [`${converter}.scrub.invalid.names`]: 'true',
  }
}
