/** Stores records as documents in MongoDB. Accepts the settings of MongoDB's own connector. */

import type { Collection, WriteError } from 'mongodb'
import { type Connector, type SinkContext, type SinkRecord, sinkConnector } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import { createClient, type Driver, isRetriable, loadDriver } from './connection.ts'
import { otherMongoSinkSettings, validateTolerance } from './other-settings.ts'
import { configOfTopic, mongoSinkConfig } from './sink-config.ts'
import { type Write, writeOf } from './sink-writes.ts'

type Reject = SinkContext<typeof mongoSinkConfig>['reject']

interface PlannedWrite {
  readonly record: SinkRecord
  readonly write: Write
}

export const mongoSink: Connector = sinkConnector({
  class: 'com.mongodb.kafka.connect.MongoSinkConnector',
  version: '1.0.0',
  config: mongoSinkConfig,
  otherSettings: otherMongoSinkSettings,
  validate: (_config, props) => validateTolerance(props),
  open: async ({ config, props, reject }) => {
    const driver = await loadDriver()
    const client = createClient(driver, config['connection.uri'])
    return {
      write: async (all) => {
        for (const [topic, records] of Map.groupBy(all, (record) => record.topic)) {
          const own = configOfTopic(props, topic)
          const planned: PlannedWrite[] = []
          for (const record of records) {
            try {
              const write = writeOf(driver, own, record)
              if (write !== null) planned.push({ record, write })
            } catch (error) {
              await reject(record, error as Error)
            }
          }
          await writeAll(driver, client.db(own.database).collection(own.collection || topic), planned, reject)
        }
      },
      close: () => client.close(),
    }
  },
})

/** The server writes in order, and stops at the first document that it refuses. */
async function writeAll(
  driver: Driver,
  collection: Collection,
  planned: readonly PlannedWrite[],
  reject: Reject,
): Promise<void> {
  for (let rest = planned; rest.length > 0; ) {
    try {
      await collection.bulkWrite(rest.map(({ write }) => write))
      return
    } catch (error) {
      if (isRetriable(driver, error))
        throw new RetriableError(`MongoDB cannot be used: ${(error as Error).message}`, { cause: error })
      const [refused] = error instanceof driver.MongoBulkWriteError ? ([error.writeErrors].flat() as WriteError[]) : []
      if (refused === undefined) throw error
      await reject(rest[refused.index]!.record, new Error(`MongoDB refuses the document: ${refused.errmsg}`))
      rest = rest.slice(refused.index + 1)
    }
  }
}
