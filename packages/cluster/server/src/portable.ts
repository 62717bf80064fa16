/** The browser entry point: a node without Node's disk, network and threads. */
export { KafkaNode } from './kafka-node.ts'
export { createBootstrapRecords } from './storage/storage.ts'
