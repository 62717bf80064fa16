/** Brokers silently omit the topics that a user may not describe, so a list of topics may be incomplete. */
import { UNMASK_PREFIX } from '@ottla/base/system-topics'
import { ErrorCode } from '@ottla/protocol'
import type { Admin } from '../admin/admin.ts'
import { type AdminCallOptions, partial } from '../admin/partial.ts'
import { KafkaError } from '../errors.ts'

/** Only an ACL for all topics matches this name. Brokers authorize a name before they validate it. */
const PROBE_NAME = '?visibility-probe'

/**
 * False only if the user may describe every topic, including those whose brokers are all down. An Ottla broker's report
 * is exact. With other brokers, a rule that matches no existing topic counts too.
 * Rejects with a KafkaError if the result is unknown, for example without DESCRIBE on the cluster.
 */
export async function hasHiddenTopics(
  admin: Admin,
  { brokerId, ...options }: AdminCallOptions & { readonly brokerId?: number } = {},
): Promise<boolean> {
  return (await admin.cluster.hidesTopics(brokerId, options)) ?? (await isAnyNameDenied(admin, options))
}

/** Rejects with TOPIC_AUTHORIZATION_FAILED if ACLs may hide a topic. `purpose` follows "cannot" in the message. */
export async function requireAllTopicsVisible(admin: Admin, purpose: string): Promise<void> {
  if (await hasHiddenTopics(admin)) {
    throw new KafkaError(
      'TOPIC_AUTHORIZATION_FAILED',
      `cannot ${purpose}: ACLs may hide some topics from this user. Use one that has DESCRIBE on all topics ("*"), and no DENY rule for it`,
      { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED },
    )
  }
}

/**
 * Every topic matches the same ACLs as one of the names tried here. The broker evaluates them, because only it knows
 * the user's principal and address, the super users, and `allow.everyone.if.no.acl.found`.
 */
async function isAnyNameDenied(admin: Admin, options: AdminCallOptions): Promise<boolean> {
  const names = new Set([PROBE_NAME])
  try {
    for (const { name, pattern } of await admin.acls.list({ resource: 'topic' }, options)) {
      // These names stand for a permission, not for a topic.
      if (name.startsWith(UNMASK_PREFIX)) continue
      names.add(pattern === 'prefixed' ? name + PROBE_NAME : name)
    }
  } catch (error) {
    if (!(error instanceof KafkaError && error.code === 'SECURITY_DISABLED')) throw error
    return false
  }
  const { failed } = await partial(admin.topics.describe([...names], options))
  return [...failed.values()].some(({ code }) => code === 'TOPIC_AUTHORIZATION_FAILED')
}
