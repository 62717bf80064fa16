/** Descriptions of well-known connectors. Workers report only class names. */
const KINDS: readonly (readonly [pattern: RegExp, explanation: string])[] = [
  [/^FileStreamSource$/, 'A record for each line of a file'],
  [/^FileStreamSink$/, 'A line in a file for each record'],
  [/^JdbcSource$/, 'New rows of tables, from PostgreSQL, SQLite and other databases'],
  [/^JdbcSink$/, 'Rows in tables, in PostgreSQL, SQLite and other databases'],
  [/^DebeziumJdbcSink$/, 'A copy of a table, from the records of change data capture'],
  [/^HttpSink$/, 'Requests to a web address'],
  [/^HttpSource$/, 'JSON from a web address, again and again'],
  [/^Datagen$/, 'Made-up records, to try something'],
  [/^Postgres/, 'Every change of tables in PostgreSQL, also deleted rows'],
  [/^(MySql|MariaDb)/i, 'Every change of tables in MySQL or MariaDB, also deleted rows'],
  [/^Mongo.*Source|^MongoDb$/, 'Changes of documents in MongoDB'],
  [/^Mongo.*Sink/, 'Documents in MongoDB'],
  [/^(AivenKafkaConnect)?S3.*Sink/, 'Files in S3 and similar stores'],
  [/^(Elasticsearch|OpenSearch|Opensearch).*Sink/, 'Documents that Elasticsearch or OpenSearch can find'],
  [/^Redis.*Sink/, 'Keys in Redis'],
  [/^RedisStreamSource$/, 'Entries of a stream in Redis'],
  [/^Mqtt.*Source/, 'Messages of devices, from MQTT'],
  [/^Mqtt.*Sink/, 'Messages to devices, with MQTT'],
  [/^Mirror/, 'Copies topics and offsets from another Kafka cluster'],
]

export function explanationOf(kind: string): string {
  return KINDS.find(([pattern]) => pattern.test(kind))?.[1] ?? ''
}
