/** The state of automatic balancing. */
import type { VNode } from 'preact'
import type { BalancerState } from '../../../src/api-types.ts'
import { WarningNotice } from '../../components/notice.tsx'
import { formatBytes, plural } from '../../format.ts'

const LABELS: Readonly<Record<BalancerState['state'], string>> = {
  paused: 'Paused',
  waiting: 'Waiting',
  moving: 'Moving',
  blocked: 'Blocked',
  balanced: 'Balanced',
}

export function Balancer({ balancer }: { readonly balancer: BalancerState }): VNode {
  const { state, detail, moves, remainingBytes, problems } = balancer
  return (
    <section aria-labelledby="balancer">
      <div class="bar">
        <h2 id="balancer">Balancer</h2>
        <span class="soft">
          {LABELS[state]}: {detail}
          {moves > 0 && ` (${plural(moves, 'partition')}, ${formatBytes(remainingBytes)} to copy)`}
        </span>
      </div>
      {problems.map((problem) => (
        <WarningNotice key={problem} text={problem} />
      ))}
    </section>
  )
}
