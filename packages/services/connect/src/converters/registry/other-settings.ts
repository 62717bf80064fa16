/** The settings of Confluent's converters that Ottla does not define. */
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'

/** The client of the registry takes its settings with and without this prefix. */
const clientSettings = (...names: readonly string[]): string[] =>
  names.flatMap((name) => [name, `schema.registry.${name}`])
const SCHEMA_ID_PACKAGE = 'io.confluent.kafka.serializers.schema.id'

/** Many configs set this regardless of the converter. */
export const JSON_ONLY_SETTINGS: OtherSettings = noEffect('Applies only to JsonConverter.', ['schemas.enable'])

const SHARED_SETTINGS: readonly OtherSettings[] = [
  JSON_ONLY_SETTINGS,
  noEffect('The converter manages its own caches and timeouts, and retries until the registry responds.', [
    'converter.type',
    'schemas.cache.config',
    'max.schemas.per.subject',
    'latest.cache.*',
    'missing.*',
    'http.*.timeout.ms',
    'max.retries',
    'retries.*',
    'schema.registry.url.randomize',
    'use.apache.http.client',
  ]),
  noEffect('At worst, a subject gains an additional, equivalent version.', ['normalize.schemas']),
  noEffect('The converter validates each record against the schema instead of comparing schemas.', [
    'id.compatibility.strict',
    'latest.compatibility.strict',
  ]),
  noEffect('These settings apply only to Java classes.', ['schema.reflection', 'schema.format']),
  refused(
    'Specify your certificate authority in the environment variable NODE_EXTRA_CA_CERTS.',
    clientSettings('ssl.*'),
  ),
  refused('Use basic.auth.user.info.', [...clientSettings('bearer.auth.*'), 'request.header.*']),
  refused(
    "Set NODE_USE_ENV_PROXY=1 and HTTPS_PROXY in the worker's environment.",
    clientSettings('proxy.host', 'proxy.port'),
  ),
  refused('Use use.schema.id or use.latest.version.', ['use.schema.guid', 'use.latest.with.metadata']),
  refused(
    'The converter executes the rules of the registry. It finds their keys through environment variables such as VAULT_TOKEN.',
    ['rule.*', 'validation.rules.*', 'execution.environment', 'propagate.schema.tags'],
    ['false', 'DISABLED'],
  ),
  refused(
    'Include the context in schema.registry.url.',
    ['context.name.strategy'],
    ['io.confluent.kafka.serializers.context.NullContextNameStrategy'],
  ),
  refused(
    'The converter writes the id before the value. It also reads ids in headers.',
    ['key.schema.id.*', 'value.schema.id.*'],
    [`${SCHEMA_ID_PACKAGE}.PrefixSchemaIdSerializer`, `${SCHEMA_ID_PACKAGE}.DualSchemaIdDeserializer`],
  ),
  refused('A union is represented with one field per member type.', ['generalized.sum.type.support'], ['false']),
]

const SCRUB_NAMES_SETTING = refused(
  'Rename the fields with ReplaceField, or with field.name.adjustment.mode of the source.',
  ['scrub.invalid.names'],
  ['false'],
)
const SINGLETON_UNIONS_SETTING = refused(
  'A single-member union is always flattened to its member type.',
  ['flatten.singleton.unions'],
  ['true'],
)

export const otherAvroSettings: readonly OtherSettings[] = [
  ...SHARED_SETTINGS,
  noEffect('These settings apply only to Java classes.', [
    'specific.avro.*',
    'avro.reflection.allow.null',
    'avro.use.logical.type.converters',
    'avro.remove.java.properties',
  ]),
  SINGLETON_UNIONS_SETTING,
  refused(
    'The converter always behaves as if this were false.',
    ['allow.optional.map.keys', 'discard.type.doc.default', 'avro.fail.on.trailing.data'],
    ['false'],
  ),
]

export const otherJsonSchemaSettings: readonly OtherSettings[] = [
  ...SHARED_SETTINGS,
  noEffect('These settings apply only to Java classes.', [
    'json.fail.unknown.properties',
    'json.key.type',
    'json.value.type',
    'json.type.allowed.packages',
    'json.schema.scan.packages',
    'json.envelope.detection',
    'json.write.dates.iso8601',
    'json.oneof.for.nullables',
    'json.schema.spec.version',
    'type.property',
  ]),
  SINGLETON_UNIONS_SETTING,
  refused(
    'Use broker-side validation for the topic.',
    ['json.fail.invalid.schema', 'json.validate.before.domain.rules'],
    ['false'],
  ),
  refused('Register the schema yourself, and set use.latest.version.', ['object.additional.properties'], ['true']),
  refused(
    'The converter always behaves as if this were false.',
    ['use.optional.for.nonrequired', 'ignore.modern.dialects', 'preserve.additional.properties', 'json.indent.output'],
    ['false'],
  ),
]

export const otherProtobufSettings: readonly OtherSettings[] = [
  ...SHARED_SETTINGS,
  noEffect('These settings apply only to Java classes.', ['specific.protobuf.*', 'derive.type']),
  noEffect('Generated schemas import only well-known types.', ['reference.*', 'skip.known.types']),
  SCRUB_NAMES_SETTING,
  refused('Each member of a oneof becomes a separate field.', ['flatten.unions'], ['true']),
  refused(
    'The converter always behaves as if this were true.',
    ['optional.for.proto2', 'wrapper.for.raw.primitives', 'generate.index.for.unions'],
    ['true'],
  ),
  refused(
    'The converter always behaves as if this were false.',
    ['enhanced.protobuf.schema.support', 'int.for.enums', 'generate.struct.for.nulls'],
    ['false'],
  ),
]
