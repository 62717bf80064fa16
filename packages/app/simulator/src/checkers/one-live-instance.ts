/** When a new process of a static member has got its assignment, the group refuses the requests of the old process. */
import { type Checker, groupBy } from './checker.ts'
import { processedHeartbeats } from './heartbeats.ts'

export const oneLiveInstance: Checker = {
  name: 'G7',
  check(history) {
    const syncs = history.of('sync').filter(({ instanceId, outcome }) => instanceId !== null && outcome === 'ok')
    const accepted = [...processedHeartbeats(history), ...history.of('commit')].filter(
      ({ outcome }) => outcome === 'ok',
    )
    const byMember = groupBy(accepted, (op) => `${op.group} ${op.memberId}`)
    return [...groupBy(syncs, (op) => `${op.group} ${op.instanceId}`).values()].flatMap((own) =>
      own.flatMap(({ group, memberId }, n) => {
        const next = own[n + 1]
        if (next === undefined || next.memberId === memberId) return []
        return (byMember.get(`${group} ${memberId}`) ?? [])
          .filter(({ invoked }) => invoked > next.completed)
          .map(({ kind }) => `${group} accepts a ${kind} of ${memberId}, although ${next.memberId} has replaced it`)
      }),
    )
  },
}
