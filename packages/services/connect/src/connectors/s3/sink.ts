/** Stores records as files in S3. Settings and names of files are those of Confluent's S3 sink. */

import { type Connector, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { ConfigError, DataError, RetriableError } from '../../errors.ts'
import { S3Client } from './client.ts'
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
  validate: problemsOf,
  open: async ({ config, name, signal, logger, reject }): Promise<SinkTask> => {
    const client = await S3Client.open(config, signal)
    const settings: FileSettings = {
      config,
      format: fileFormatOf(config),
      partitioner: partitionerOf(config),
      store: (file, bytes) => client.put(file, bytes),
      now: () => Date.now(),
    }
    const partitions = new Map<string, PartitionFiles>()
    const filesOf = ({ topic, partition }: SinkRecord): PartitionFiles => {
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
            logger.log('warn', 'a file is stored later', { connector: name, error: error.message })
          }
        }
        return [...partitions.values()].flatMap(({ stored }) => stored)
      },
      onPartitionsRevoked: (gone) => {
        for (const { topic, partition } of gone) partitions.delete(`${topic}-${partition}`)
      },
    }
  },
})

/** Settings that do not fit each other. */
function problemsOf(config: S3Config): Readonly<Record<string, string>> {
  const problems: Record<string, string> = {}
  const hasNames = /MMM|[EaGz]/.test((config['path.format'] ?? '').replaceAll(/'[^']*'/g, ''))
  if (hasNames && !/^(en|us)/i.test(config.locale)) problems['locale'] = 'Use numbers in path.format, or English names'
  for (const check of [() => partitionerOf(config), () => fileFormatOf(config)]) {
    try {
      check()
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      const [, setting, message] = /^([\w.]+): (.*)$/s.exec(error.message)!
      problems[setting!] = message!
    }
  }
  return problems
}
