import type { VNode } from 'preact'
import type { LeftOut } from '../../../src/record-types.ts'
import { leftOutInWords } from '../../../src/records/left-out.ts'

/** Names the partitions whose records are missing in the list. */
export function LeftOutNotice({ leftOut }: { readonly leftOut: readonly LeftOut[] }): VNode | null {
  if (leftOut.length === 0) return null
  return (
    <div class="gap">
      <div class="notice" role="status">
        <span class="is bad">Incomplete</span>
        <p>{leftOutInWords(leftOut)} The list and its export miss these records.</p>
      </div>
    </div>
  )
}

/** The parameter with which an export accepts that these partitions are missing. */
export function without(leftOut: readonly LeftOut[]): string {
  return leftOut.length === 0 ? '' : `&without=${leftOut.map(({ partition }) => partition).join(',')}`
}
