import { sleep } from '@ottla/base'
import { type Kafka, partial } from '@ottla/client'
import type { ServiceContext } from '@ottla/service-kit'
import type { PersistentQuery } from '@ottla/sql'

const POLL_INTERVAL_MS = 100

/**
 * A server applies a change to a query by leaving its group and joining as a new member. So once the current members
 * are gone, no server can commit with the old version. Call before appending the command. The returned function
 * resolves to false if that was not confirmed in time.
 */
export async function watchRestarts(
  { kafka, clock }: Pick<ServiceContext, 'kafka' | 'clock'>,
  queries: readonly PersistentQuery[],
): Promise<(timeoutMs: number) => Promise<boolean>> {
  const groupIds = queries.map(({ applicationId }) => applicationId)
  const oldMembers = new Set(await fetchMemberIds(kafka, groupIds))
  return async (timeoutMs) => {
    for (const deadline = clock.monotonic() + timeoutMs; clock.monotonic() < deadline;) {
      const members = await fetchMemberIds(kafka, groupIds).catch(() => null)
      if (members?.every((id) => !oldMembers.has(id)) === true) return true
      await sleep(clock, POLL_INTERVAL_MS)
    }
    return false
  }
}

async function fetchMemberIds(kafka: Kafka, groupIds: readonly string[]): Promise<string[]> {
  if (groupIds.length === 0) return []
  const { succeeded, failed } = await partial(kafka.admin().groups.describe(groupIds))
  for (const error of failed.values()) {
    if (error.code !== 'GROUP_ID_NOT_FOUND') throw error
  }
  return succeeded.flatMap(({ members }) => members.map(({ memberId }) => memberId))
}
