import type { SchemaType } from '../../../src/schema-types.ts'

export const TYPES: Readonly<Record<SchemaType, string>> = { AVRO: 'Avro', JSON: 'JSON Schema', PROTOBUF: 'Protobuf' }

/** What each compatibility level requires of a new version. */
export const LEVELS: Readonly<Record<string, string>> = {
  BACKWARD: 'A new version must read the records of the last one. Update the consumers first.',
  BACKWARD_TRANSITIVE: 'A new version must read the records of all earlier ones.',
  FORWARD: 'The last version must read the records of a new one. Update the producers first.',
  FORWARD_TRANSITIVE: 'All earlier versions must read the records of a new one.',
  FULL: 'A new version and the last one must read the records of each other.',
  FULL_TRANSITIVE: 'A new version and each earlier one must read the records of each other.',
  NONE: 'Every change is allowed, also one that breaks consumers.',
}

export function subjectPath(subject: string): string {
  return `/schemas/${encodeURIComponent(subject)}`
}
