/** Records the changes at the registry and at Connect, and the requests that they refuse. */
import type { AuditEventInit } from '@ottla/dispatch'
import type { Served } from '../http/server.ts'

export interface Auditor {
  readonly principal: string
  readonly host: string
  readonly record: (facts: AuditEventInit) => void
}

type Change = Pick<AuditEventInit, 'api' | 'resource'>

/**
 * Passes a request to `app`. Only the app knows which requests change something, so it calls `onChange`. Bodies are
 * never recorded, because they may have passwords.
 */
export async function audited(app: Served, request: Request, env: object, auditor: Auditor): Promise<Response> {
  const { pathname: path, search } = new URL(request.url)
  const found: { change?: Change } = {}
  const onChange = (api: string, type: string, name: string | undefined): void => {
    found.change = { api, resource: name === undefined ? null : { type, name } }
  }
  const response = await app.fetch(request, { ...env, onChange })
  const { status } = response
  const isRefused = status === 401 || status === 403
  if (found.change === undefined && !isRefused) return response
  const { principal, host, record } = auditor
  const what = found.change ?? { api: `${request.method} ${path}`, resource: null }
  const result = { errors: status < 400 ? [] : [`HTTP_${status}`], details: { path: path + search } }
  record({ event: isRefused ? 'refused' : 'change', principal, host, ...what, ...result })
  return response
}

/** For a service of `ottla dev`, which has no users. Only this machine reaches it. */
export function withAudit(app: Served, record: Auditor['record']): Served {
  const auditor = { principal: 'User:ANONYMOUS', host: '127.0.0.1', record }
  return { fetch: (request, env) => audited(app, request, env ?? {}, auditor) }
}
