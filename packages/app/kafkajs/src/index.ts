/** What `require('kafkajs')` returns if this package is installed under that name. */
export * from '@ottla/client/kafkajs'
export { default } from '@ottla/client/kafkajs'
