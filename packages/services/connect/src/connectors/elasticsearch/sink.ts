/** Stores records as documents in Elasticsearch or OpenSearch. Accepts the settings of Confluent's connector. */

import { type Connector, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { DataError } from '../../errors.ts'
import { BulkWriter } from './bulk-writer.ts'
import { requireSuccess, SearchClient, type ServerError, ServerInfo } from './client.ts'
import { otherSearchSettings, searchConfig } from './config.ts'
import { type Operation, operationOf } from './document.ts'
import { Indexes } from './indexes.ts'
import { loadTlsOptions } from './tls.ts'

const HIDDEN_REASON = 'the details are hidden, because records have encrypted or tagged data'

export const elasticsearchSink: Connector = sinkConnector({
  class: 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
  version: '1.0.0',
  config: searchConfig,
  otherSettings: otherSearchSettings,
  validate: (config) =>
    config['external.version.header'] !== null && config['write.method'].toUpperCase() === 'UPSERT'
      ? { 'external.version.header': 'Requires write.method=INSERT, because updates cannot have external versions' }
      : {},
  open: async (context): Promise<SinkTask> => {
    const { config, name, signal, logger, reject, hasSecrets } = context
    const client = new SearchClient(config, await loadTlsOptions(config), signal)
    const indexes = new Indexes(client, config, context.checkTarget)

    const warn = ({ topic, partition, offset }: SinkRecord, type: string, reason: string): void => {
      const error = `${type}: ${hasSecrets?.() === true ? HIDDEN_REASON : reason}`
      logger.log('warn', 'Elasticsearch rejected a document', { connector: name, topic, partition, offset, error })
    }

    const onMalformed = async (record: SinkRecord, { type, reason }: ServerError): Promise<void> => {
      const behavior = config['behavior.on.malformed.documents'].toUpperCase()
      if (behavior === 'FAIL') await reject(record, new DataError(`${type}: ${reason}`))
      if (behavior === 'WARN') warn(record, type, reason)
    }

    const maxBytes = config['bulk.size.bytes'] < 0 ? Infinity : config['bulk.size.bytes']
    const writer = new BulkWriter(client, { ...context, onMalformed, maxBytes })

    // Report a wrong address or password at startup, rather than at the first record.
    await client.request('GET', '/', null, (response) => requireSuccess(response, 'connect').json(ServerInfo))
    return {
      checkCopy: (topic) => indexes.checkCopy(topic),
      write: async (all) => {
        for (const topic of new Set(all.map((record) => record.topic))) await indexes.checkCopy(topic)
        for (let at = 0; at < all.length; at += config['batch.size']) {
          const operations: Operation[] = []
          for (const record of all.slice(at, at + config['batch.size'])) {
            try {
              const operation = operationOf(config, record)
              if (operation === null) continue
              await indexes.prepare(record)
              operations.push(operation)
            } catch (error) {
              if (!(error instanceof DataError)) throw error
              if (config['drop.invalid.message']) warn(record, error.name, error.message)
              else await reject(record, error)
            }
          }
          await writer.write(operations)
        }
      },
    }
  },
})
