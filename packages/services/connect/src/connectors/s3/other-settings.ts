/** The settings of Confluent's S3 sink that Ottla does not define. */
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'

export const otherS3Settings: readonly OtherSettings[] = [
  noEffect('Files are uploaded in 8 MiB parts, and uploads are retried until they succeed.', [
    's3.part.size',
    's3.part.retries',
    's3.retry.backoff.ms',
    'retry.backoff.ms',
    's3.wan.mode',
    's3.http.send.expect.continue',
    's3.elastic.buffer.*',
    's3.compression.level',
    'shutdown.timeout.ms',
    'schemas.cache.config',
  ]),
  noEffect('Uploads always carry a SHA-256 checksum.', ['s3.send.digest']),
  noEffect('These settings affect only file boundaries.', [
    'rotate.file.on.partition.change',
    'partitioner.max.open.files',
    'max.write.duration.ms',
  ]),
  noEffect('After a crash, the connector writes the same files again.', ['max.files.scan.limit']),
  noEffect("These settings configure features that are unsupported, or that Confluent's connector also lacks.", [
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
    'Each file contains records of a single schema, and a schema change starts a new file.',
    ['schema.compatibility', 's3.schema.partition.affix.type'],
    ['NONE'],
  ),
  refused(
    'Use aws.access.key.id, or AWS environment variables, profiles or roles.',
    ['s3.credentials.provider.*'],
    [
      'com.amazonaws.auth.DefaultAWSCredentialsProviderChain',
      'software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider',
    ],
  ),
  refused('Use s3.ssea.name and s3.sse.kms.key.id.', ['s3.sse.customer.key']),
  refused("Set NODE_USE_ENV_PROXY=1 and HTTPS_PROXY in the worker's environment.", ['s3.proxy.*']),
  refused(
    'The connector always behaves as if this were false.',
    ['s3.object.tagging', 'report.null.values.to.dlq', 'allow.optional.map.keys', 'hive.integration'],
    ['false'],
  ),
  refused(
    "Avro files always preserve the schema's names and annotations.",
    ['enhanced.avro.schema.support', 'connect.meta.data'],
    ['true'],
  ),
]
