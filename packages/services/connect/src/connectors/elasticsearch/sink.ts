/** Stores records as documents in Elasticsearch or OpenSearch. Accepts the settings of Confluent's connector. */
import { type Connector, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { DataError, RetriableError } from '../../errors.ts'
import { requireSuccess, SearchClient } from './client.ts'
import { otherSearchSettings, searchConfig } from './config.ts'
import { indexOf, operationOf } from './document.ts'
import { mappingOf } from './mapping.ts'

/** The server has a newer version of the document already. */
const CONFLICT = 409
const NOT_FOUND = 404
const HIDDEN_REASON = 'the details are hidden, because records have encrypted or tagged data'

interface BulkItemResult {
  readonly status: number
  readonly error?: { readonly type: string; readonly reason: string }
}

interface BulkResponse {
  readonly errors: boolean
  readonly items: readonly Readonly<Record<string, BulkItemResult>>[]
}

export const elasticsearchSink: Connector = sinkConnector({
  class: 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
  version: '1.0.0',
  config: searchConfig,
  otherSettings: otherSearchSettings,
  open: async ({ config, name, signal, logger, reject, hasSecrets }): Promise<SinkTask> => {
    const client = new SearchClient(config, signal)
    const preparedTopics = new Set<string>()

    /** The mapping is set when the index is created. */
    const ensureIndex = async ({ topic, valueSchema }: SinkRecord): Promise<void> => {
      if (preparedTopics.has(topic)) return
      const path = `/${encodeURIComponent(indexOf(config, topic))}`
      const { status } = await client.request('HEAD', path)
      if (status === NOT_FOUND) {
        const hasTypes = valueSchema?.type === 'struct' && !config['schema.ignore']
        const isTyped = hasTypes && !config['topic.schema.ignore'].includes(topic)
        const body = isTyped ? JSON.stringify({ mappings: mappingOf(valueSchema) }) : null
        const response = await client.request('PUT', path, body)
        // Another task may have created it meanwhile.
        if (!JSON.stringify(response.body).includes('resource_already_exists'))
          requireSuccess(response, `the index for ${topic}`)
      }
      preparedTopics.add(topic)
    }

    const warn = ({ topic, partition, offset }: SinkRecord, type: string, reason: string): void => {
      const error = `${type}: ${hasSecrets?.() === true ? HIDDEN_REASON : reason}`
      logger.log('warn', 'a document was refused', { connector: name, topic, partition, offset, error })
    }

    const refuse = async (record: SinkRecord, type: string, reason: string): Promise<void> => {
      const behavior = config['behavior.on.malformed.documents'].toUpperCase()
      if (behavior === 'FAIL') await reject(record, new DataError(`${type}: ${reason}`))
      if (behavior === 'WARN') warn(record, type, reason)
    }

    const store = async (records: readonly SinkRecord[], operations: readonly string[]): Promise<void> => {
      const response = requireSuccess(await client.request('POST', '/_bulk', operations.join('')), 'documents')
      const { errors, items } = response.body as BulkResponse
      if (!errors) return
      const results = items.map((item) => Object.values(item)[0]!)
      const busy = results.find(({ status }) => status === 429 || status >= 500)
      if (busy !== undefined) throw new RetriableError(`the server is busy: ${busy.error?.reason ?? busy.status}`)
      for (const [at, { status, error }] of results.entries()) {
        if (error !== undefined && status !== CONFLICT) await refuse(records[at]!, error.type, error.reason)
      }
    }

    // Fail at startup on a wrong address or password, rather than at the first record.
    requireSuccess(await client.request('GET', '/'), 'the connection')
    return {
      write: async (all) => {
        for (let at = 0; at < all.length; at += config['batch.size']) {
          const records: SinkRecord[] = []
          const operations: string[] = []
          for (const record of all.slice(at, at + config['batch.size'])) {
            try {
              const operation = operationOf(config, record)
              if (operation === null) continue
              await ensureIndex(record)
              operations.push(operation)
              records.push(record)
            } catch (error) {
              if (!(error instanceof DataError)) throw error
              if (config['drop.invalid.message']) warn(record, error.name, error.message)
              else await reject(record, error)
            }
          }
          if (records.length > 0) await store(records, operations)
        }
      },
    }
  },
})
