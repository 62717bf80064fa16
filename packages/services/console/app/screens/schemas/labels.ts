import type { SchemaType } from '../../../src/schema-types.ts'

export const SCHEMA_TYPE_LABELS: Readonly<Record<SchemaType, string>> = {
  AVRO: 'Avro',
  JSON: 'JSON Schema',
  PROTOBUF: 'Protobuf',
}

/** What each compatibility level requires of a new version. */
export const COMPATIBILITY_DESCRIPTIONS: Readonly<Record<string, string>> = {
  BACKWARD: 'The new schema can read data written with the previous version. Upgrade consumers first.',
  BACKWARD_TRANSITIVE: 'The new schema can read data written with any earlier version.',
  FORWARD: 'The previous version can read data written with the new schema. Upgrade producers first.',
  FORWARD_TRANSITIVE: 'All earlier versions can read data written with the new schema.',
  FULL: 'The new schema is backward and forward compatible with the previous version.',
  FULL_TRANSITIVE: 'The new schema is backward and forward compatible with all earlier versions.',
  NONE: 'Compatibility is not checked, so a change can break consumers.',
}

export function subjectPath(subject: string): string {
  return `/schemas/${encodeURIComponent(subject)}`
}
