/** Converts a topic's schemas to an AsyncAPI message. */
import { classifiedFields, isJson, type KnownSchema, type StoredVersion, toStandaloneSchema } from '@ottla/schema'

export const BINDING = { bindingVersion: '0.5.0' } as const

/** The latest version of a subject. */
export interface Contract extends Pick<StoredVersion, 'subject' | 'version' | 'id'> {
  readonly known: KnownSchema
}

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  AVRO: 'application/vnd.apache.avro+binary',
  JSON: 'application/json',
  PROTOBUF: 'application/x-protobuf',
}

export function messageOf(key: Contract | null, value: Contract | null): object {
  const framing = (key ?? value) !== null && {
    schemaIdLocation: 'payload',
    schemaIdPayloadEncoding: 'confluent',
    schemaLookupStrategy: 'TopicNameStrategy',
  }
  return {
    ...(value && { contentType: CONTENT_TYPES[value.known.schemaType], payload: { $ref: pointerOf(value) } }),
    ...(value && { 'x-value-contract': detailsOf(value) }),
    ...(key && { 'x-key-contract': { ...detailsOf(key), schema: { $ref: pointerOf(key) } } }),
    bindings: { kafka: { ...(key && { key: keyBinding(key) }), ...framing, ...BINDING } },
  }
}

export function schemaOf(contract: Contract): object {
  return {
    schemaFormat: formatOf(contract.known),
    schema: toStandaloneSchema(contract.known.schema, `${pointerOf(contract)}/schema`),
  }
}

function pointerOf({ subject }: Contract): string {
  return `#/components/schemas/${subject}`
}

function formatOf({ schemaType, schema }: KnownSchema): string {
  if (schemaType === 'AVRO') return 'application/vnd.apache.avro;version=1.9.0'
  if (!isJson(schema)) return `application/vnd.google.protobuf;version=${/"proto3"/.test(schema.text) ? 3 : 2}`
  const { $schema } = Object(schema.document.root) as { readonly $schema?: unknown }
  const [, draft = 'draft-07'] = /(draft-0[46]|draft\/20\d\d-\d\d)/.exec(String($schema)) ?? []
  return `application/schema+json;version=${draft.replace('/', '-')}`
}

/** The binding takes only JSON Schema. */
function keyBinding(key: Contract): object {
  if (key.known.schemaType === 'JSON') return { $ref: `${pointerOf(key)}/schema` }
  return { type: 'string', format: 'binary', description: `Encoded with the schema ${key.subject}` }
}

/** Rule params are omitted, because they can contain KMS credentials. */
function detailsOf({ subject, version, id, known }: Contract): object {
  const { domainRules, encodingRules, migrationRules } = known.ruleSet ?? {}
  const rules = [domainRules, encodingRules, migrationRules].flatMap((all) => all ?? [])
  return {
    subject,
    version,
    id,
    references: known.references,
    taggedFields: classifiedFields(known),
    rules: rules.map(({ params: _params, ...rule }) => rule),
  }
}
