/** Live results from topics: `import { StreamsBuilder } from 'ottla/streams'`. */
export * from '@ottla/streams'
