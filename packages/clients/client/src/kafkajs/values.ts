/** All runtime exports, which also form the default export. */
export { AssignerProtocol } from './assigner-protocol.ts'
export { PartitionAssigners } from './assigners.ts'
export { CompressionCodecs } from './compression.ts'
export * from './constants.ts'
export * from './errors.ts'
export { Kafka } from './kafka.ts'
export { Partitioners } from './partitioners.ts'
