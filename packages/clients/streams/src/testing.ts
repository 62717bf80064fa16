// `ottla/streams/testing`: runs a topology inside a test.

export { TopologyTestDriver, type TopologyTestDriverOptions } from './testing/driver.ts'
export type { TestInputTopic, TestOutputTopic, TestRecord } from './testing/topics.ts'
