/** The login of a client, for servers that log in to other servers. */
export type { Authenticate } from '@ottla/net'
export { authenticatorOf, saslExchange } from './sasl/authenticate.ts'
export type { SaslOptions } from './sasl/options.ts'
