/** Stores records as files in S3. Settings and names of files are those of Confluent's S3 sink. */

import { ObjectStoreError } from '@ottla/base'
import { checkObjectStore, type ObjectStoreOptions } from '@ottla/object-store'
import { type Connector, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { DataError, RetriableError, SettingError } from '../../errors.ts'
import { openStore, throwConnectorError } from '../object-store.ts'
import { type S3Config, s3Config } from './config.ts'
import { fileFormatOf } from './format.ts'
import { otherS3Settings } from './other-settings.ts'
import { type FileSettings, PartitionFiles } from './partition-files.ts'
import { partitionerOf } from './partitioner.ts'

export const s3Sink: Connector = sinkConnector({
  class: 'io.confluent.connect.s3.S3SinkConnector',
  version: '1.0.0',
  config: s3Config,
  otherSettings: otherS3Settings,
  validate: validateConfig,
  open: async ({ config, name, signal, logger, reject }): Promise<SinkTask> => {
    const store = await openStore(`s3://${config['s3.bucket.name']}`, optionsOf(config), signal)
    // A write-only role may be denied this check.
    await checkObjectStore(store, { write: false }).catch((error: Error) => {
      if (!(error instanceof ObjectStoreError) || error.serviceCode !== 'AccessDenied') throwConnectorError(error)
    })
    const settings: FileSettings = {
      config,
      format: fileFormatOf(config),
      partitioner: partitionerOf(config),
      store: (file, bytes) => store.put(file, bytes).catch(throwConnectorError),
      now: () => Date.now(),
    }
    const partitions = new Map<string, PartitionFiles>()
    const filesOf = (record: SinkRecord): PartitionFiles => {
      const { originalTopic: topic = record.topic, partition } = record
      const key = `${topic}-${partition}`
      const files = partitions.get(key) ?? new PartitionFiles(topic, partition, settings)
      partitions.set(key, files)
      return files
    }
    return {
      write: async (records) => {
        for (const record of records) {
          const files = filesOf(record)
          if (record.value === null && config['behavior.on.null.values'] === 'ignore') {
            files.skip(record)
            continue
          }
          try {
            if (record.value === null) throw new DataError('the record has no value. See behavior.on.null.values')
            await files.add(record)
          } catch (error) {
            if (!(error instanceof DataError)) throw error
            await reject(record, error)
            files.skip(record)
          }
        }
        for (const files of new Set(records.map(filesOf))) await files.storeIfFull()
      },
      flush: async () => {
        for (const files of partitions.values()) {
          try {
            await files.storeIfDue()
          } catch (error) {
            if (!(error instanceof RetriableError)) throw error
            logger.log('warn', 'a file upload failed, and will be retried', { connector: name, error: error.message })
          }
        }
        return [...partitions.values()].flatMap(({ stored }) => stored)
      },
      onPartitionsRevoked: (revoked) => {
        for (const { topic, partition } of revoked) partitions.delete(`${topic}-${partition}`)
      },
    }
  },
})

function optionsOf(config: S3Config): ObjectStoreOptions {
  const headers = Object.entries({
    'x-amz-acl': config['s3.acl.canned'],
    'x-amz-server-side-encryption': config['s3.ssea.name'],
    'x-amz-server-side-encryption-aws-kms-key-id': config['s3.sse.kms.key.id'],
  })
  return {
    endpoint: config['store.url'] ?? undefined,
    region: config['s3.region'],
    pathStyle: config['s3.path.style.access.enabled'],
    accessKeyId: config['aws.access.key.id'] ?? undefined,
    secretAccessKey: config['aws.secret.access.key'] ?? undefined,
    headers: Object.fromEntries(headers.filter((entry): entry is [string, string] => entry[1] !== null)),
  }
}

/** Validates settings that depend on each other. */
function validateConfig(config: S3Config): Readonly<Record<string, string>> {
  const problems: Record<string, string> = {}
  const hasNames = /MMM|[EaGz]/.test((config['path.format'] ?? '').replaceAll(/'[^']*'/g, ''))
  if (hasNames && !/^(en|us)/i.test(config.locale)) problems['locale'] = 'Use numbers in path.format, or English names'
  for (const check of [() => partitionerOf(config), () => fileFormatOf(config)]) {
    try {
      check()
    } catch (error) {
      if (!(error instanceof SettingError)) throw error
      problems[error.setting] = error.problem
    }
  }
  return problems
}
