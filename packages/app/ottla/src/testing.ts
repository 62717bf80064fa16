/** Real brokers inside a test: `import { startKafka } from 'ottla/testing'`. */
export {
  type ApiName,
  type Cut,
  type Duration,
  type Endpoint,
  type ErrorName,
  type Fault,
  type FaultOptions,
  type Faults,
  type RunningBroker,
  type RunningKafka,
  type StartKafkaOptions,
  startKafka,
  type TestClock,
  type TestNetwork,
  type TopicSpec,
  type WaitOptions,
} from '@ottla/testing'
