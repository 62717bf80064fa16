export { type RunningKafka, type StartKafkaOptions, startKafka } from './start-kafka.ts'
export type { RunningBroker } from './test-broker.ts'
