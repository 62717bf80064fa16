export type { OpenConnection } from './api-types.ts'
export { Console, type ConsoleOptions } from './console.ts'
export { sendPage } from './http/pages.ts'
export { type Alert, Alerts } from './watch/alerts.ts'
