/**
 * Import this instead of KafkaJS 2.2.4. The rest of the application stays the same. It uses the client of this package.
 * docs/client/kafkajs.md lists the differences.
 */
export { AssignerProtocol } from './kafkajs/assigner-protocol.ts'
export { PartitionAssigners } from './kafkajs/assigners.ts'
export { CompressionCodecs } from './kafkajs/compression.ts'
export * from './kafkajs/constants.ts'
export * from './kafkajs/errors.ts'
export { Kafka } from './kafkajs/kafka.ts'
export { Partitioners } from './kafkajs/partitioners.ts'
export type * from './kafkajs/types/admin.ts'
export type * from './kafkajs/types/assigner.ts'
export type * from './kafkajs/types/client.ts'
export type * from './kafkajs/types/consumer.ts'
export type * from './kafkajs/types/offsets.ts'
export type * from './kafkajs/types/producer.ts'
