/** Runs a topology inside a test, without a broker: `import { TopologyTestDriver } from 'ottla/streams/testing'`. */
export {
  type TestInputTopic,
  type TestOutputTopic,
  type TestRecord,
  TopologyTestDriver,
  type TopologyTestDriverOptions,
} from '@ottla/streams/testing'
