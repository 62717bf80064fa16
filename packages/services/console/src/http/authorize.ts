/** Enforces roles and the read-only mode, and announces changes to the audit log. */
import { isControlTopic, topicPolicy } from '@ottla/base/system-topics'
import type { Permission } from '../api-types.ts'
import { denialOf, isChange } from './permissions.ts'
import { ApiError, type Call, type Route } from './route.ts'

/** Throws ApiError 403. `subject` names what needs the permission, if the request as a whole does not. */
export function authorize({ access }: Pick<Call, 'access'>, permission: Permission, subject?: string): void {
  const denial = denialOf(permission, access)
  if (denial === null) return
  throw new ApiError(403, denial.code, subject === undefined ? denial.message : `${subject}. ${denial.message}`)
}

/**
 * Reserves the topics that hold the state of services for the admin role. With a shared account, a viewer could
 * otherwise read connector passwords, and an editor could create a connector by writing a record.
 */
export async function authorizeTopic(call: Call, topic: string, use: 'read' | 'change'): Promise<void> {
  const { access, kafka, watcher, serviceTopics, signal } = call
  if (access.role === null || access.role === 'admin') return
  const isInternal =
    topicPolicy(topic).isSecret ||
    isControlTopic(topic, await kafka.admin().cluster.controlResources({ signal })) ||
    (await serviceTopics.has(topic, await watcher.latest()))
  if (isInternal) authorize(call, use === 'read' ? 'read-sensitive' : 'administer', `${topic} is an internal topic`)
}

/** The check that precedes every route. Rejects with ApiError 403. */
export async function authorizeRoute(call: Call, { method, path, permission }: Route): Promise<void> {
  if (!isChange(permission)) return authorize(call, permission)
  // A request that creates a resource names it in its body.
  const [type = path.split('/')[2]!.replace(/s$/, ''), name = nameIn(call.body)] = Object.entries(call.path)[0] ?? []
  call.onChange(`${method} ${path}`, type.toUpperCase(), name)
  authorize(call, permission)
  if (type === 'topic' && name !== undefined) await authorizeTopic(call, name, 'change')
}

/** The longest name of a topic. Audit events must stay small, and the body is not validated yet. */
const MAX_NAME_LENGTH = 249

function nameIn(body: unknown): string | undefined {
  const name = (body as { readonly name?: unknown } | null)?.name
  return typeof name === 'string' ? name.slice(0, MAX_NAME_LENGTH) : undefined
}
