/** `ottla/web`: a client of the gateway for browsers, workers and functions. It needs only `fetch`. */
export {
  type Delivery,
  type EventOptions,
  type Format,
  type Gap,
  Gateway,
  GatewayError,
  type GatewayOptions,
  type NewRecord,
  type ReadOptions,
  type ReceiveOptions,
  type SendOptions,
  type TokenOptions,
  type TopicOptions,
  type WebRecord,
  type WebTopic,
} from '@ottla/web'
