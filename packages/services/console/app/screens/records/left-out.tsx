import type { VNode } from 'preact'
import type { FoundRecords, SkippedPartition } from '../../../src/record-types.ts'
import { describeSkipped } from '../../../src/records/left-out.ts'

/** Names the partitions whose records are missing in the list. */
export function SkippedPartitionsNotice({ leftOut }: { readonly leftOut: readonly SkippedPartition[] }): VNode | null {
  if (leftOut.length === 0) return null
  return (
    <IncompleteNotice text={`${describeSkipped(leftOut)} These records are missing from the list and its export.`} />
  )
}

export function UndecodedNotice({ reason }: { readonly reason: string | null }): VNode | null {
  if (reason === null) return null
  return (
    <IncompleteNotice
      text={`The filter could not decode some values, so matches may be missing from the list and its export. ${reason}`}
    />
  )
}

function IncompleteNotice({ text }: { readonly text: string }): VNode {
  return (
    <div class="gap">
      <div class="notice" role="status">
        <span class="is bad">Incomplete</span>
        <p>{text}</p>
      </div>
    </div>
  )
}

/** The query parameters that let an export omit the records that the notices above have reported as missing. */
export function omissionParameters({ leftOut, undecoded }: Pick<FoundRecords, 'leftOut' | 'undecoded'>): string {
  const without = leftOut.length === 0 ? '' : `&without=${leftOut.map(({ partition }) => partition).join(',')}`
  return undecoded === null ? without : `${without}&undecoded=skip`
}
