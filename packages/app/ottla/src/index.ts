/** The same as `ottla/testing`. The client, Streams and the other parts have their own entry points. */
export {
  type RunningBroker,
  type RunningKafka,
  type StartKafkaOptions,
  startKafka,
  type TopicSpec,
} from '@ottla/testing'
