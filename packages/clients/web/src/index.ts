export { GatewayError, type GatewayOptions } from './connection.ts'
export type { EventOptions, Gap } from './events.ts'
export { Gateway, type TokenOptions } from './gateway.ts'
export type {
  Delivery,
  Format,
  NewRecord,
  ReadOptions,
  ReceiveOptions,
  SendOptions,
  TopicOptions,
  WebRecord,
  WebTopic,
} from './topic.ts'
