export { type RunningBroker, type RunningKafka, type StartKafkaOptions, startKafka } from '@ottla/testing'
