/** Real brokers inside a test: `import { startKafka } from 'ottla/testing'`. */
export {
  type RunningBroker,
  type RunningKafka,
  type StartKafkaOptions,
  startKafka,
  type TopicSpec,
} from '@ottla/testing'
