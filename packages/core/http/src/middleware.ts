/** The middleware of every service. `authenticate` comes first, because the others need its user. */
import type { IncomingMessage } from 'node:http'
import type { Middleware } from './app.ts'
import type { User } from './auth/credentials.ts'
import { HttpError } from './http-error.ts'
import type { Quota, QuotaOwner } from './quota.ts'

/** Sets the variable `user`. A disposable user, such as a pooled client, is disposed of when the handler returns. */
export function authenticate<U extends User & Partial<Disposable>>(
  identify: (request: IncomingMessage) => U | Promise<U>,
): Middleware<U> {
  return async (c, next) => {
    let user: U | undefined
    try {
      user = await identify(c.env.incoming)
      c.set('user', user)
      await next()
    } catch (error) {
      if (error instanceof HttpError) c.env.outgoing.setHeaders(new Map(Object.entries(error.headers)))
      throw error
    } finally {
      user?.[Symbol.dispose]?.()
    }
  }
}

/**
 * Charges a request to its user until the handler has returned and the response has closed. A stream outlives its
 * handler, and a handler outlives a client that disconnects.
 */
export function limitRequests<U extends QuotaOwner>(quota: Quota): Middleware<U> {
  return async (c, next) => {
    const { outgoing } = c.env
    const { principal, tokenId } = c.get('user')
    const release = quota.acquire({ principal, tokenId })
    try {
      await next()
    } finally {
      if (outgoing.destroyed) release()
      else outgoing.once('close', release)
    }
  }
}

export interface RequestAuditEvent {
  readonly event: 'change' | 'refused'
  readonly principal: string
  readonly api: string
  readonly resource: { readonly type: string; readonly name: string } | null
  readonly errors: readonly string[]
  readonly details: { readonly path: string; readonly displayName?: string }
}

export type AuditSink = (event: RequestAuditEvent, request: IncomingMessage) => void

/**
 * Records denied requests, and the changes that routes announce with `c.env.onChange`. Bodies and the `token`
 * parameter are never recorded, because they may contain credentials. The query string is recorded only for changes,
 * because in other requests it may contain record data, such as a key. Without a sink, it does nothing.
 */
export function audit<U extends User>(record: AuditSink | null): Middleware<U> {
  if (record === null) return (_, next) => next()
  return async (c, next) => {
    let change: Pick<RequestAuditEvent, 'api' | 'resource'> | undefined
    let pending: Promise<string | null> | undefined
    c.env.onChange = (api, type, name, outcome) => {
      pending = outcome
      change = { api, resource: name === undefined ? null : { type, name } }
    }
    await next()
    const { incoming, outgoing } = c.env
    const status = outgoing.headersSent ? outgoing.statusCode : c.res.status
    const isDenied = status === 401 || status === 403
    if (change === undefined && !isDenied) return
    const url = new URL(c.req.url)
    if (url.searchParams.has('token')) url.searchParams.delete('token')
    const { principal, displayName } = c.get('user')
    const path = change === undefined ? url.pathname : url.pathname + url.search
    const event: RequestAuditEvent = {
      event: isDenied ? 'refused' : 'change',
      principal,
      ...(change ?? { api: `${c.req.method} ${url.pathname}`, resource: null }),
      errors: status < 400 ? [] : [`HTTP_${status}`],
      details: displayName === undefined ? { path } : { path, displayName },
    }
    if (pending === undefined || status >= 400) record(event, incoming)
    else void pending.then((error) => record({ ...event, errors: error === null ? [] : [error] }, incoming))
  }
}
