/** Runs a topology inside a test, without a broker: `import { TopologyTestDriver } from 'ottla/streams/testing'`. */
export * from '@ottla/streams/testing'
