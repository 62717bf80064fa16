/** Brokers silently omit the topics that a user may not describe, so a list of topics may be incomplete. */
import { ErrorCode } from '@ottla/protocol'
import type { Admin } from '../admin/admin.ts'
import type { LogDirectory } from '../admin/cluster.ts'
import { partial } from '../admin/partial.ts'
import { KafkaError } from '../errors.ts'

/** Only an ACL for all topics is likely to match this name. */
const PROBE_TOPIC = '.ottla-visibility-probe'
const LOG_DIRS_OPTIONS = { totalTimeoutMs: 5000 } as const

/** True if ACLs hide a topic that has a replica in these directories. `visible` are the names that brokers list. */
export function hasHiddenTopics(
  admin: Admin,
  directories: readonly LogDirectory[],
  visible: readonly string[],
): Promise<boolean> {
  const unlisted = new Set(directories.flatMap(({ replicas }) => replicas.map(({ topic }) => topic)))
  for (const name of visible) unlisted.delete(name)
  return isAnyDenied(admin, [...unlisted])
}

/** Rejects with TOPIC_AUTHORIZATION_FAILED if ACLs may hide a topic. `purpose` follows "cannot" in the message. */
export async function requireAllTopicsVisible(admin: Admin, purpose: string): Promise<void> {
  const [{ brokers }, topics] = await Promise.all([admin.cluster.describe(), admin.topics.list({ internal: true })])
  // The probe also covers topics whose brokers are all down. The responding brokers reveal the effect of DENY rules.
  const directories = await Promise.all(
    brokers
      .filter(({ isFenced }) => !isFenced)
      .map(({ id }) => admin.cluster.logDirectories(id, LOG_DIRS_OPTIONS).catch(() => [])),
  )
  const visible = topics.map(({ name }) => name)
  if ((await isAnyDenied(admin, [PROBE_TOPIC])) || (await hasHiddenTopics(admin, directories.flat(), visible))) {
    throw new KafkaError(
      'TOPIC_AUTHORIZATION_FAILED',
      `cannot ${purpose}: ACLs may hide some topics from this user. Use one that has DESCRIBE on all topics ("*")`,
      { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED },
    )
  }
}

async function isAnyDenied(admin: Admin, topics: readonly string[]): Promise<boolean> {
  if (topics.length === 0) return false
  const { failed } = await partial(admin.topics.describe(topics))
  return [...failed.values()].some(({ code }) => code === 'TOPIC_AUTHORIZATION_FAILED')
}
