/** Enforces roles and the read-only mode, and announces changes to the audit log. */
import { isControlTopic, topicPolicy } from '@ottla/base/system-topics'
import { partial } from '@ottla/client'
import { ignoreInaccessible } from '@ottla/platform'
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
  const { access, kafka, serviceTopics = [], signal } = call
  if (access.role === null || access.role === 'admin') return
  const permission = use === 'read' ? 'read-sensitive' : 'administer'
  const isInternal =
    topicPolicy(topic).isSecret ||
    serviceTopics.includes(topic) ||
    isControlTopic(topic, await kafka.admin().cluster.controlResources({ signal }))
  if (isInternal) authorize(call, permission, `${topic} is an internal topic`)
  if (serviceTopics.length > 0 || !(await mayBeCompacted(call, topic))) return
  const remedy = 'until `console.service.topics` (on a broker, `ottla.console.service.topics`) lists those that do'
  authorize(call, permission, `${topic} may be compacted. Any such topic could hold a service's passwords, ${remedy}`)
}

/** Operators name the topics of Connect workers and registries, but these refuse a topic that is not compacted. */
async function mayBeCompacted({ kafka, signal }: Call, name: string): Promise<boolean> {
  const { topics, configs } = kafka.admin()
  if ((await topics.describe(name, { signal }).catch(ignoreInaccessible)) === null) return false
  const { succeeded } = await partial(configs.describe({ type: 'topic', name }, { keys: ['cleanup.policy'], signal }))
  return succeeded[0]?.entries.find((entry) => entry.name === 'cleanup.policy')?.value !== 'delete'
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
