/** A node without the real disk, network and threads, for a browser. */
export { KafkaNode } from './kafka-node.ts'
export { formatRecords } from './storage/storage.ts'
