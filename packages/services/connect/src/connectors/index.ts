import type { Connector } from '../connector.ts'
import { mariaDbCdcSource, mySqlCdcSource } from './debezium/mysql/connector.ts'
import { postgresCdcSource } from './debezium/postgres/connector.ts'
import { elasticsearchSink } from './elasticsearch/sink.ts'
import { fileSink } from './file/sink.ts'
import { fileSource } from './file/source.ts'
import { datagenSource } from './generated.ts'
import { httpSink } from './http/sink.ts'
import { httpSource } from './http/source.ts'
import { icebergSink } from './iceberg/sink.ts'
import { debeziumJdbcSink } from './jdbc/debezium-sink.ts'
import { jdbcSink } from './jdbc/sink.ts'
import { jdbcSource } from './jdbc/source.ts'
import { mirrorCheckpoint } from './mirror/checkpoint.ts'
import { mirrorHeartbeat } from './mirror/heartbeat.ts'
import { mirrorSource } from './mirror/source.ts'
import { mongoSink } from './mongodb/sink.ts'
import { mongoSource } from './mongodb/source.ts'
import { mqttSink } from './mqtt/sink.ts'
import { mqttSource } from './mqtt/source.ts'
import { redisSink } from './redis/sink.ts'
import { redisStreamSource } from './redis/source.ts'
import { s3Sink } from './s3/sink.ts'

/** The connectors that come with Ottla. */
export const connectors: readonly Connector[] = [
  elasticsearchSink,
  fileSource,
  fileSink,
  datagenSource,
  httpSink,
  httpSource,
  icebergSink,
  jdbcSink,
  // Order matters: the short name JdbcSink resolves to the first of the two JDBC sinks.
  debeziumJdbcSink,
  jdbcSource,
  mariaDbCdcSource,
  mySqlCdcSource,
  postgresCdcSource,
  mirrorSource,
  mirrorCheckpoint,
  mirrorHeartbeat,
  mongoSink,
  mongoSource,
  mqttSink,
  mqttSource,
  redisSink,
  redisStreamSource,
  s3Sink,
]
