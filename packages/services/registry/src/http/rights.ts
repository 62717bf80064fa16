/**
 * Authorization. ACLs on the schemas topic apply to all subjects. Otherwise, a topic's ACLs apply to its subjects
 * `TOPIC-key` and `TOPIC-value`.
 */
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import type { TopicRights } from '@ottla/platform'
import { topicOf } from '../enforcement.ts'
import { RegistryError } from '../errors.ts'
import type { EnforcementPermission } from '../rules.ts'
import type { Call, Route } from './call.ts'

/** The rights of the user who has sent a request. */
export interface Rights {
  readonly mayRead: boolean
  readonly mayChange: boolean
  /** Queries the cluster's ACLs. Absent for users from a file, for whom `mayChange` also allows enforcement. */
  readonly rightsForTopics?: (topics: readonly string[]) => Promise<readonly TopicRights[]>
}

/** A schema can be in thousands of subjects. */
const MAX_TOPICS = 1000

/** Resolves to what the user may do with the enforcement of the subject. Rejects with RegistryError. */
export async function authorize(
  { mayRead, mayChange, rightsForTopics }: Rights,
  route: Route,
  call: Call,
): Promise<EnforcementPermission> {
  const { changes = false } = route
  if (route.isForAllUsers === true) return 'none'
  const hasAll = changes ? mayChange : mayRead
  if (hasAll && (!changes || rightsForTopics === undefined)) return 'any'
  const topics = [...new Set(subjectsOf(route, call).flatMap((subject) => topicOf(subject) ?? []))].slice(0, MAX_TOPICS)
  // Global settings, and subjects without a topic, belong to the owner of the schemas topic.
  if (hasAll && topics.length === 0) topics.push(SCHEMAS_TOPIC)
  const found = topics.length === 0 ? [] : ((await rightsForTopics?.(topics)) ?? [])
  const [needed, isEnough] = requiredPermission(route)
  if (!hasAll && !found.some(isEnough)) {
    const own =
      route.subjects === undefined || rightsForTopics === undefined ? '' : `, or ${needed} on the subject's topic`
    throw new RegistryError(
      40301,
      `This request requires ${changes ? 'WRITE' : 'READ'} permission on the schemas topic${own}`,
    )
  }
  return permissionOf(topics[0], found[0], hasAll)
}

function permissionOf(
  topic: string | undefined,
  rights: TopicRights | undefined,
  hasAllSubjects: boolean,
): EnforcementPermission {
  if (rights?.mayAlterConfigs === true) return 'any'
  if (!hasAllSubjects) return 'producer'
  return rights?.isMissing === true && topic !== SCHEMAS_TOPIC ? 'off' : 'none'
}

function requiredPermission({ changes, method }: Route): [string, (rights: TopicRights) => boolean] {
  // A producer looks its schema up, too.
  if (changes !== true) return ['READ or WRITE', ({ mayRead, mayWrite }) => mayRead || mayWrite]
  return method === 'POST'
    ? ['WRITE', (rights) => rights.mayWrite]
    : ['ALTER_CONFIGS', (rights) => rights.mayAlterConfigs]
}

/** A user without rights must not learn which ids exist, so an unknown one is refused like a forbidden one. */
function subjectsOf({ subjects }: Route, call: Call): readonly string[] {
  try {
    return subjects?.(call) ?? []
  } catch (error) {
    if (error instanceof RegistryError) return []
    throw error
  }
}
