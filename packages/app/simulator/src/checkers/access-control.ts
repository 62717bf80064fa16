/**
 * Access changes only on request. Brokers learn of a change at different times, but none of them reverts it, even
 * briefly after a restart, and all enforce it in the end.
 */
import type { History } from '../history.ts'
import type { Checker } from './checker.ts'

export const accessIsEnforced: Checker = {
  name: 'access-is-enforced',
  check: (history) => [...wrongDecisions(history)],
}

function* wrongDecisions(history: History): Generator<string> {
  const changes = new Map(history.of('access-change').map((change) => [change.user, change]))
  const applied = new Set<string>()
  for (const { user, broker, outcome, hadAccess, isFinal, completed } of history.of('access')) {
    if (outcome === 'unknown') continue
    const change = changes.get(user)
    const decision = `${broker} ${outcome === 'ok' ? 'admits' : 'refuses'} ${user}`
    const key = `${broker} ${user}`
    if ((outcome === 'ok') !== hadAccess) {
      applied.add(key)
      if (change === undefined || change.invoked > completed) yield `${decision}, although nobody has requested that`
    } else if (applied.has(key)) {
      yield `${decision} again, after it had applied the change`
    } else if (isFinal && change?.outcome === 'ok') {
      yield `${decision}, despite an acknowledged change`
    }
  }
}
