/** KafkaJS without KafkaJS: `import { Kafka } from 'ottla/kafkajs'`. */
export * from '@ottla/client/kafkajs'
