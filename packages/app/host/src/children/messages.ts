/** What a parent and its child process agree on. */

/** The name of a service, as logs and errors show it. */
export type ServiceName = 'console' | 'registry' | 'gateway' | 'connect' | 'sql'

/** Only the parent knows its value, so no other program of the machine can use the port of the child. */
export const TOKEN_HEADER = 'ottla-token'
/** What the parent knows about the sender of a request: JSON in base64. */
export const SENDER_HEADER = 'ottla-sender'
/** The time in ms between two heartbeats of a child. */
export const HEARTBEAT_MS = 1000
