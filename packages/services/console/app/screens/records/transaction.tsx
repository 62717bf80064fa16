import type { VNode } from 'preact'
import type { TransactionState } from '../../../src/record-types.ts'

export const TRANSACTION_LABELS: Readonly<Record<TransactionState, string>> = {
  committed: 'This record belongs to a committed transaction.',
  aborted: 'This record belongs to an aborted transaction. Consumers with read_committed skip it.',
  open: 'The transaction of this record, or an earlier one, is still open. Consumers with read_committed wait for it to end.',
}

/** Marks a record that consumers with read_committed do not get. */
export function TransactionMark({ state }: { readonly state: TransactionState | undefined }): VNode | null {
  if (state === undefined || state === 'committed') return null
  return (
    <span class={`is mark ${state === 'aborted' ? 'warn' : 'ok'}`} title={TRANSACTION_LABELS[state]}>
      {state === 'aborted' ? 'Aborted' : 'Pending'}
    </span>
  )
}
