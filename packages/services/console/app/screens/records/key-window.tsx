import type { VNode } from 'preact'
import type { RecordRow, RecordWindow } from '../../../src/record-types.ts'
import { ChoiceLinks } from '../../components/choice.tsx'
import type { Column } from '../../components/table.tsx'
import { formatTimestamp, timestampChars } from '../../format.ts'
import { queryParam } from '../../state/route.ts'

const KEY_WINDOW_TYPES = [
  { id: '', label: 'Plain keys' },
  { id: 'time', label: 'Time windows' },
  { id: 'session', label: 'Sessions' },
]

/** A windowed key is never text, and has more than eight bytes. */
const MAY_BE_WINDOWED = /^0x[\da-f]{18}/

/** Appears only for topics whose keys could have a window. */
export function KeyWindowChoice({ records }: { readonly records: readonly RecordRow[] }): VNode | null {
  if (queryParam('keyWindow') === '' && !records.some(({ key }) => MAY_BE_WINDOWED.test(key ?? ''))) return null
  return <ChoiceLinks label="Windowed keys" name="keyWindow" options={KEY_WINDOW_TYPES} />
}

export function windowColumns(records: readonly RecordRow[]): Column<RecordRow>[] {
  if (queryParam('keyWindow') === '') return []
  const column = (bound: keyof RecordWindow): Column<RecordRow> => ({
    id: `window ${bound}`,
    head: `Window ${bound}`,
    kind: 'cut wide sized',
    chars: timestampChars(records.map(({ window }) => window?.[bound] ?? null)),
    cell: ({ window }) => (window == null ? <span class="dim">not decoded</span> : formatTimestamp(window[bound])),
  })
  // The detail panel leaves no room for the end, and shows it itself.
  const showsEnd = queryParam('keyWindow') === 'session' && queryParam('record') === ''
  return showsEnd ? [column('start'), column('end')] : [column('start')]
}

export function describeWindow(window: RecordWindow | null, isKeyMasked: boolean): string {
  if (isKeyMasked) return 'The window is masked together with the key.'
  if (window === null) return `The key has no ${queryParam('keyWindow')} window.`
  const start = formatTimestamp(window.start)
  return window.end === null ? `Window starting ${start}` : `Session from ${start} to ${formatTimestamp(window.end)}`
}
