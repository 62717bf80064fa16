import { isProtobuf } from '../protobuf/protobuf.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { fieldsOf } from './fields.ts'

export interface ClassifiedField {
  /** The full name. */
  readonly field: string
  readonly tags: readonly string[]
  /** True if a rule tells writers to encrypt the field, or the whole value. */
  readonly isEncrypted: boolean
}

/** The fields of a schema that have tags. For Protobuf, those of all its messages. Throws SchemaError. */
export function classifiedFields(known: KnownSchema): ClassifiedField[] {
  const { schema, ruleSet } = known
  const roots = isProtobuf(schema) ? schema.parsed.file.messageType.map((message) => ({ known, message })) : [{ known }]
  const rules = [...(ruleSet?.domainRules ?? []), ...(ruleSet?.encodingRules ?? [])].filter(
    ({ disabled, mode }) => disabled !== true && String(mode).startsWith('WRITE'),
  )
  const isWhole = rules.some(({ type }) => type === 'ENCRYPT_PAYLOAD')
  const encrypted = rules.flatMap(({ type, tags }) => (type === 'ENCRYPT' || type === 'ENCRYPT_PERSON' ? tags : []))
  const tagged = roots.flatMap((root) => fieldsOf(root)).filter(({ tags }) => tags.length > 0)
  return Array.from(
    Map.groupBy(tagged, ({ fullName }) => fullName),
    ([field, branches]) => ({
      field,
      tags: [...new Set(branches.flatMap(({ tags }) => tags))],
      // Field rules do not descend into a record that carries the tag.
      isEncrypted:
        isWhole ||
        branches.every(
          ({ tags, type }) => (type === 'STRING' || type === 'BYTES') && tags.some((tag) => encrypted.includes(tag)),
        ),
    }),
  )
}
