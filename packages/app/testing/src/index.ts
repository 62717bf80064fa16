export { type RunningKafka, type StartKafkaOptions, startKafka, type TopicSpec } from './start-kafka.ts'
export type { RunningBroker } from './test-broker.ts'
