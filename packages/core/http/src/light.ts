/** The parts that load neither Hono nor valibot. */

export type { ServerResponse } from 'node:http'
export { type Exchange, forward, proxy, type UpstreamResponse } from './forward.ts'
export { HttpError } from './http-error.ts'
export { Quota, type QuotaOwner } from './quota.ts'
export { alreadySent, errorResponse, respond, send } from './respond.ts'
