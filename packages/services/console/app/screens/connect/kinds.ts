/** Descriptions of well-known connectors. Workers report only class names. */
const CONNECTOR_DESCRIPTIONS: readonly (readonly [pattern: RegExp, explanation: string])[] = [
  [/^FileStreamSource$/, 'Reads each line of a file as a record'],
  [/^FileStreamSink$/, 'Appends each record to a file as a line'],
  [/^JdbcSource$/, 'Polls tables in PostgreSQL, SQLite and other databases for new rows'],
  [/^JdbcSink$/, 'Writes records to tables in PostgreSQL, SQLite and other databases'],
  [/^DebeziumJdbcSink$/, 'Applies change data capture (CDC) events to database tables'],
  [/^HttpSink$/, 'Sends records to an HTTP endpoint'],
  [/^HttpSource$/, 'Polls an HTTP endpoint for JSON'],
  [/^Datagen$/, 'Generates sample records for testing'],
  [/^IcebergSink$/, 'Writes records to Apache Iceberg tables'],
  [/^Postgres/, 'Captures inserts, updates and deletes from PostgreSQL (CDC)'],
  [/^MySql/i, 'Captures inserts, updates and deletes from MySQL (CDC)'],
  [/^MariaDb/i, 'Captures inserts, updates and deletes from MariaDB (CDC)'],
  [/^Mongo.*Source|^MongoDb$/, 'Captures document changes from MongoDB (CDC)'],
  [/^Mongo.*Sink/, 'Writes records to MongoDB collections'],
  [/^(AivenKafkaConnect)?S3.*Sink/, 'Writes records to files in S3 or a compatible object store'],
  [/^Elasticsearch.*Sink/, 'Indexes records in Elasticsearch or OpenSearch'],
  [/^OpenSearch.*Sink/i, 'Indexes records in OpenSearch'],
  [/^Redis.*Sink/, 'Writes records to Redis keys'],
  [/^RedisStreamSource$/, 'Reads entries from a Redis stream'],
  [/^Mqtt.*Source/, 'Subscribes to topics on an MQTT broker'],
  [/^Mqtt.*Sink/, 'Publishes records to an MQTT broker'],
  [/^MirrorSource$/, 'Replicates topics from another Kafka cluster (MirrorMaker 2)'],
  [/^MirrorCheckpoint$/, 'Translates consumer group offsets between clusters (MirrorMaker 2)'],
  [/^MirrorHeartbeat$/, 'Emits heartbeats to monitor replication between clusters (MirrorMaker 2)'],
]

export function explanationOf(kind: string): string {
  return CONNECTOR_DESCRIPTIONS.find(([pattern]) => pattern.test(kind))?.[1] ?? ''
}
