import { cast } from './cast.ts'
import { eventRouter } from './debezium/event-router.ts'
import { extractNewRecordState } from './debezium/extract-new-record-state.ts'
import { logicalTableRouters } from './debezium/logical-table-router.ts'
import { extractField } from './extract-field.ts'
import { filter } from './filter.ts'
import { flatten } from './flatten.ts'
import { dropHeaders, headerFrom, insertHeader } from './headers.ts'
import { hoistField } from './hoist-field.ts'
import { insertField } from './insert-field.ts'
import { maskField } from './mask-field.ts'
import { replaceField } from './replace-field.ts'
import { regexRouter, timestampRouter } from './routers.ts'
import { setSchemaMetadata } from './set-schema-metadata.ts'
import { tableRow } from './table-row.ts'
import { timestampConverter } from './timestamp-converter.ts'
import type { TransformationType } from './transformation.ts'
import { valueToKey } from './value-to-key.ts'

/** The transformations of Apache Kafka, some of Debezium, and our own. */
export const transformations: readonly TransformationType[] = [
  ...cast,
  dropHeaders,
  ...extractField,
  filter,
  ...flatten,
  ...headerFrom,
  ...hoistField,
  ...insertField,
  insertHeader,
  ...maskField,
  regexRouter,
  ...replaceField,
  ...setSchemaMetadata,
  ...timestampConverter,
  timestampRouter,
  valueToKey,
  extractNewRecordState,
  eventRouter,
  ...logicalTableRouters,
  tableRow,
]
