/** After the last fault, every group converges on an assignment that covers all its partitions. */
import type { Checker } from './checker.ts'

export const groupsStabilize: Checker = {
  name: 'groups-come-to-rest',
  check: (history) =>
    history
      .of('settled')
      .filter(({ outcome }) => outcome !== 'ok')
      .map(
        ({ group, missing }) => `${group} did not stabilize; no member owns ${missing.join(' ') || 'anything alone'}`,
      ),
}
