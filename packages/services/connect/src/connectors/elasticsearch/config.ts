import { atLeast } from '@ottla/base/config-def'
import { boolean, int, list, long, password, string } from '../../config/key.ts'
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { ConfigDefOf } from '../../config/read.ts'

export interface SearchConfig {
  readonly 'connection.url': readonly string[]
  readonly 'connection.username': string | null
  readonly 'connection.password': string | null
  readonly 'elastic.https.ssl.truststore.location': string | null
  readonly 'elastic.https.ssl.truststore.password': string | null
  readonly 'elastic.https.ssl.truststore.certificates': string | null
  readonly 'elastic.https.ssl.keystore.location': string | null
  readonly 'elastic.https.ssl.keystore.password': string | null
  readonly 'elastic.https.ssl.keystore.certificate.chain': string | null
  readonly 'elastic.https.ssl.keystore.key': string | null
  readonly 'elastic.https.ssl.key.password': string | null
  readonly 'elastic.https.ssl.enabled.protocols': string | null
  readonly 'elastic.https.ssl.endpoint.identification.algorithm': string | null
  readonly 'read.timeout.ms': number
  readonly 'batch.size': number
  readonly 'bulk.size.bytes': number
  readonly 'topic.index.map': readonly string[]
  readonly 'key.ignore': boolean
  readonly 'topic.key.ignore': readonly string[]
  readonly 'schema.ignore': boolean
  readonly 'topic.schema.ignore': readonly string[]
  readonly 'write.method': string
  readonly 'behavior.on.null.values': string
  readonly 'behavior.on.malformed.documents': string
  readonly 'external.version.header': string | null
  readonly 'drop.invalid.message': boolean
  readonly 'ottla.evolve.mapping': boolean
}

export const searchConfig: ConfigDefOf<SearchConfig> = {
  'connection.url': list('The server URLs, such as `http://localhost:9200`. List several for failover.', {
    check: (urls: readonly string[]) =>
      urls.length > 0 && urls.every((url) => URL.canParse(url)) ? null : 'Not a valid URL',
  }),
  'connection.username': string('The user name.', { default: null }),
  'connection.password': password("The user's password.", { default: null }),
  'elastic.https.ssl.truststore.location': string('A PEM, JKS or PKCS12 file with the trusted certificates.', {
    default: null,
  }),
  'elastic.https.ssl.truststore.password': password('The password of the trust store.', { default: null }),
  'elastic.https.ssl.truststore.certificates': string('The trusted certificates in PEM format.', { default: null }),
  'elastic.https.ssl.keystore.location': string('A PEM, JKS or PKCS12 file with the client certificate and its key.', {
    default: null,
  }),
  'elastic.https.ssl.keystore.password': password('The password of the key store.', { default: null }),
  'elastic.https.ssl.keystore.certificate.chain': string('The client certificate in PEM format.', { default: null }),
  'elastic.https.ssl.keystore.key': password('The private key in PEM format.', { default: null }),
  'elastic.https.ssl.key.password': password('The password of the private key.', { default: null }),
  'elastic.https.ssl.enabled.protocols': string('`TLSv1.2`, `TLSv1.3` or both.', { default: null }),
  'elastic.https.ssl.endpoint.identification.algorithm': string('An empty value disables host name verification.', {
    default: null,
  }),
  'read.timeout.ms': int('The request timeout.', { default: 3000 }),
  'batch.size': int('The maximum number of records in a request.', {
    default: 2000,
    check: atLeast(1),
  }),
  'bulk.size.bytes': long(
    'The maximum size of a request with several records. -1: no limit. The sink lowers it if the server responds with 413.',
    { default: 5 * 2 ** 20, check: atLeast(-1) },
  ),
  'topic.index.map': list('Maps topics to index names, as `TOPIC:INDEX` pairs.', {
    default: [],
    check: (pairs: readonly string[]) =>
      pairs.every((pair) => /^[^:]+:[^:]+$/.test(pair)) ? null : 'Write TOPIC:INDEX',
  }),
  'key.ignore': boolean(
    'Whether to index each record as a separate document. Otherwise, the record key is the document id. With `true`, a replay duplicates documents whose `_source` the index changes or does not store.',
    {
      default: false,
    },
  ),
  'topic.key.ignore': list('Topics for which `key.ignore` is true.', { default: [] }),
  'schema.ignore': boolean('Whether to rely on dynamic mapping. Otherwise, the mapping is derived from the schema.', {
    default: false,
  }),
  'topic.schema.ignore': list('Topics for which `schema.ignore` is true.', { default: [] }),
  'write.method': string('`UPSERT` preserves document fields that are absent from the record.', {
    default: 'INSERT',
    oneOf: ['INSERT', 'UPSERT', 'insert', 'upsert'],
  }),
  'behavior.on.null.values': string('How to handle tombstones. `delete` deletes the document.', {
    default: 'FAIL',
    oneOf: ['FAIL', 'IGNORE', 'DELETE', 'fail', 'ignore', 'delete'],
  }),
  'behavior.on.malformed.documents': string(
    'How to handle records that the server rejects. It covers only parsing and mapping errors. If an index is blocked, the task waits.',
    {
      default: 'FAIL',
      oneOf: ['FAIL', 'IGNORE', 'WARN', 'fail', 'ignore', 'warn'],
    },
  ),
  'external.version.header': string(
    "The header that contains the document version. Default: the record's offset is the version. A lower version in this header is always ignored.",
    {
      default: null,
    },
  ),
  'drop.invalid.message': boolean(
    'Whether a record that cannot be converted to a document is skipped with a warning.',
    {
      default: false,
    },
  ),
  'ottla.evolve.mapping': boolean(
    'Whether to map new fields from their schema, and all numbers with 64 bits, so that they can be widened.',
    { default: false },
  ),
}

export const otherSearchSettings: readonly OtherSettings[] = [
  noEffect('The sink sends one request at a time, and retries it until it succeeds.', [
    'max.in.flight.requests',
    'max.buffered.records',
    'linger.ms',
    'flush.timeout.ms',
    'flush.synchronously',
    'max.retries',
    'retry.backoff.ms',
    'connection.compression',
    'connection.timeout.ms',
    'max.connection.idle.time.ms',
  ]),
  noEffect('The scheme in `connection.url` determines whether TLS is used.', ['elastic.security.protocol']),
  noEffect('An index is created with its first document, and has no types.', [
    'type.name',
    'auto.create.indices.at.start',
  ]),
  noEffect('These settings configure unsupported features.', [
    'data.stream.*',
    'max.external.resource.mappings',
    'proxy.*',
  ]),
  refused(
    'The sink writes to indexes, and not to data streams.',
    ['data.stream.type', 'data.stream.dataset'],
    ['none'],
  ),
  refused(
    'Set the index name with topic.index.map or RegexRouter.',
    ['external.resource.usage', 'topic.to.external.resource.mapping'],
    ['DISABLED'],
  ),
  refused('Set key.ignore=true.', ['use.autogenerated.ids'], ['false']),
  refused('Maps with string keys are always written as objects.', ['compact.map.entries'], ['true']),
  noEffect("A store's content determines its type, and Node negotiates the protocol.", [
    'elastic.https.ssl.truststore.type',
    'elastic.https.ssl.keystore.type',
    'elastic.https.ssl.protocol',
    'elastic.https.ssl.keymanager.algorithm',
    'elastic.https.ssl.trustmanager.algorithm',
  ]),
  refused("The sink uses Node's TLS implementation and cipher suites.", [
    'elastic.https.ssl.cipher.suites',
    'elastic.https.ssl.provider',
    'elastic.https.ssl.engine.factory.class',
    'elastic.https.ssl.secure.random.implementation',
  ]),
  refused('Use connection.username.', ['kerberos.*']),
  refused("Set NODE_USE_ENV_PROXY=1 and HTTPS_PROXY in the worker's environment.", ['proxy.host']),
]
