/** The settings of Confluent's S3 sink that Ottla does not define. */
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'

export const otherS3Settings: readonly OtherSettings[] = [
  noEffect('A file is stored in parts of 8 MiB, and again until that succeeds.', [
    's3.part.size',
    's3.part.retries',
    's3.retry.backoff.ms',
    'retry.backoff.ms',
    's3.wan.mode',
    's3.send.digest',
    's3.http.send.expect.continue',
    's3.elastic.buffer.*',
    's3.compression.level',
    'shutdown.timeout.ms',
    'schemas.cache.config',
  ]),
  noEffect('They only decide where a file ends.', [
    'rotate.file.on.partition.change',
    'partitioner.max.open.files',
    'max.write.duration.ms',
  ]),
  noEffect('After a crash, the connector writes the same files again.', ['max.files.scan.limit']),
  noEffect('They configure features that are unsupported, or that the original does not have either.', [
    'keys.format.class',
    'headers.format.class',
    'tombstone.encoded.partition',
    's3.object.tagging.key.value.pairs',
    's3.object.behavior.on.tagging.error',
    'schema.generator.class',
    'hive.*',
  ]),
  refused('The connector stores files in S3.', ['storage.class'], ['io.confluent.connect.s3.storage.S3Storage']),
  refused(
    'Copy keys and headers into the value with a transformation.',
    ['store.kafka.keys', 'store.kafka.headers'],
    ['false'],
  ),
  refused(
    'Each file has records of one schema, and a new schema begins a new file.',
    ['schema.compatibility', 's3.schema.partition.affix.type'],
    ['NONE'],
  ),
  refused(
    'Use aws.access.key.id, or the environment variables, profiles and roles of AWS.',
    ['s3.credentials.provider.*'],
    [
      'com.amazonaws.auth.DefaultAWSCredentialsProviderChain',
      'software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider',
    ],
  ),
  refused('Use s3.ssea.name and s3.sse.kms.key.id.', ['s3.sse.customer.key']),
  refused('The worker connects directly. store.url can name a reverse proxy.', ['s3.proxy.*']),
  refused(
    'The connector always behaves as if this were false.',
    ['s3.object.tagging', 'report.null.values.to.dlq', 'allow.optional.map.keys', 'hive.integration'],
    ['false'],
  ),
  refused(
    'Files of Avro have the names and annotations of the schema.',
    ['enhanced.avro.schema.support', 'connect.meta.data'],
    ['true'],
  ),
]
