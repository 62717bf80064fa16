/** The settings of Confluent's converters that Ottla does not define. */
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'

/** The client of the registry takes its settings with and without this prefix. */
const clientSettings = (...names: readonly string[]): string[] =>
  names.flatMap((name) => [name, `schema.registry.${name}`])
const IDS = 'io.confluent.kafka.serializers.schema.id'

/** Many configs set this regardless of the converter. */
export const JSON_ONLY_SETTINGS: OtherSettings = noEffect('Only JsonConverter has this setting.', ['schemas.enable'])

const SHARED: readonly OtherSettings[] = [
  JSON_ONLY_SETTINGS,
  noEffect('The converter has its own caches and time limits, and retries until the registry responds.', [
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
  noEffect('A subject may get one more version with the same meaning.', ['normalize.schemas']),
  noEffect('The converter checks each record against the schema, and not the two schemas against each other.', [
    'id.compatibility.strict',
    'latest.compatibility.strict',
  ]),
  noEffect('They apply only to Java classes.', ['schema.reflection', 'schema.format']),
  refused(
    'Specify your certificate authority in the environment variable NODE_EXTRA_CA_CERTS.',
    clientSettings('ssl.*'),
  ),
  refused('Use basic.auth.user.info.', [...clientSettings('bearer.auth.*'), 'request.header.*']),
  refused('The worker connects directly to the registry.', clientSettings('proxy.host', 'proxy.port')),
  refused('Use use.schema.id or use.latest.version.', ['use.schema.guid', 'use.latest.with.metadata']),
  refused(
    'The converter executes the rules of the registry. It finds their keys through environment variables such as VAULT_TOKEN.',
    ['rule.*', 'validation.rules.*', 'execution.environment', 'propagate.schema.tags'],
    ['false', 'DISABLED'],
  ),
  refused(
    'Put the context into schema.registry.url.',
    ['context.name.strategy'],
    ['io.confluent.kafka.serializers.context.NullContextNameStrategy'],
  ),
  refused(
    'The converter writes the id before the value. It also reads ids in headers.',
    ['key.schema.id.*', 'value.schema.id.*'],
    [`${IDS}.PrefixSchemaIdSerializer`, `${IDS}.DualSchemaIdDeserializer`],
  ),
  refused('A union has a field for each of its types.', ['generalized.sum.type.support'], ['false']),
]

const SCRUB = refused(
  'Rename the fields with ReplaceField, or with field.name.adjustment.mode of the source.',
  ['scrub.invalid.names'],
  ['false'],
)
const SINGLETONS = refused('A union with one type is this type.', ['flatten.singleton.unions'], ['true'])

export const otherAvroSettings: readonly OtherSettings[] = [
  ...SHARED,
  noEffect('They apply only to Java classes.', [
    'specific.avro.*',
    'avro.reflection.allow.null',
    'avro.use.logical.type.converters',
    'avro.remove.java.properties',
  ]),
  SCRUB,
  SINGLETONS,
  refused(
    'The converter always behaves as if this were false.',
    ['allow.optional.map.keys', 'discard.type.doc.default', 'avro.fail.on.trailing.data'],
    ['false'],
  ),
]

export const otherJsonSchemaSettings: readonly OtherSettings[] = [
  ...SHARED,
  noEffect('They apply only to Java classes.', [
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
  SINGLETONS,
  refused(
    'Let the broker check the records of the topic.',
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
  ...SHARED,
  noEffect('They apply only to Java classes.', ['specific.protobuf.*', 'derive.type']),
  noEffect('The schemas of the converter import only known types.', ['reference.*', 'skip.known.types']),
  SCRUB,
  refused('Each member of a oneof is a field of its own.', ['flatten.unions'], ['true']),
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
