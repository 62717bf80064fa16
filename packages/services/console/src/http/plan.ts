/**
 * Ties a change to its preview, without state on the server. A plan's token holds its offset bounds, and a digest of
 * the request and of the facts that the preview relied on. The confirmation plans again within these bounds, and runs
 * only if the digest is the same. A token grants nothing: both requests need the permission for the change.
 */
import { hash } from 'node:crypto'
import type { Plan } from '../plan-types.ts'
import { ApiError, type Call, type Preview, type Route } from './route.ts'

export const PREVIEW_DOC =
  'If set, nothing changes, and the response is a `Plan`. With its `token` as `plan` in the body, the same request does exactly what was previewed, or fails with STALE_PLAN'

export async function previewPlan(call: Call, route: Route): Promise<Plan> {
  const preview = await planOf(call, route)
  const { effects = [], settings = [], warnings = [], confirmation = null } = preview
  const token = effects.length + settings.length === 0 ? null : tokenOf(call, route, preview)
  return { effects, settings, warnings, confirmation, token }
}

/** Returns the call with the bounds of the plan in its body, if it has one. */
export async function confirmPlan(call: Call, route: Route): Promise<Call> {
  const token = (call.body as { readonly plan?: unknown } | null | undefined)?.plan
  if (token === undefined) return call
  if (typeof token !== 'string' || !/^[\w-]+(?:\.\d{1,16})*$/.test(token)) {
    throw new ApiError(400, 'INVALID_REQUEST', '`plan` must be the token of a preview')
  }
  const bounded = { ...call, ends: token.split('.').slice(1).map(Number) }
  if (tokenOf(call, route, await planOf(bounded, route)) === token) return bounded
  throw new ApiError(409, 'STALE_PLAN', 'The preview is out of date, so nothing was changed. Check the new preview')
}

function planOf(call: Call, { plan, method, path }: Route): Promise<Preview> {
  if (plan !== undefined) return plan(call)
  throw new ApiError(400, 'INVALID_REQUEST', `${method} ${path} has no preview, so nothing was changed`)
}

function tokenOf({ path, body }: Call, route: Route, { basis, confirmation = null, ends = [] }: Preview): string {
  const request = [route.method, route.path, path, { ...(body as object), plan: undefined }]
  // Some JSON libraries reorder the fields of an object.
  const sorted = (_: string, value: unknown): unknown =>
    value?.constructor === Object ? Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)) : value
  return [hash('sha256', JSON.stringify([request, basis, confirmation, ends], sorted), 'base64url'), ...ends].join('.')
}
