/** Kafka's client, without the broker: `import { Kafka } from 'ottla/client'`. */
export * from '@ottla/client'
