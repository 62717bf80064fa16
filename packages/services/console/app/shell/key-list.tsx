/** The list of keyboard shortcuts. */
import { signal } from '@preact/signals'
import type { VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { screens } from '../screens/index.ts'

const isOpen = signal(false)

export function openShortcutList(): void {
  isOpen.value = true
}

export function ShortcutList(): VNode | null {
  return isOpen.value ? <ShortcutDialog /> : null
}

type Row = readonly [keys: string, meaning: string]

const SHORTCUTS: readonly Row[] = [
  [navigator.userAgent.includes('Mac') ? '⌘ K' : 'Ctrl K', 'Find a page, a name or an action'],
  ['/', 'Focus the filter'],
  ['j k', 'Next and previous row'],
  ['Enter', 'Open the row'],
  ['j k ↓ ↑', 'In an open record: next and previous record'],
  ['Esc', 'Close a record or a dialog, or leave the filter'],
  ['?', 'Show this list'],
]

function ShortcutDialog(): VNode {
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => dialog.current!.showModal(), [])
  const close = (): void => {
    isOpen.value = false
  }
  return (
    <dialog class="question keys" ref={dialog} onClose={close} aria-label="Keyboard shortcuts">
      <div>
        <h2>Keyboard shortcuts</h2>
        <button class="button quiet small" type="button" onClick={() => dialog.current!.close()}>
          Close
        </button>
      </div>
      <Rows rows={SHORTCUTS} />
      <h3>Go to a page (press in sequence)</h3>
      <Rows rows={screens.flatMap(({ key, title }) => (key === undefined ? [] : [[`g ${key}`, title] as const]))} />
    </dialog>
  )
}

function Rows({ rows }: { readonly rows: readonly Row[] }): VNode {
  return (
    <dl>
      {rows.map(([keys, meaning]) => (
        <div key={meaning}>
          <dt>
            {keys.split(' ').map((key) => (
              <kbd key={key}>{key}</kbd>
            ))}
          </dt>
          <dd>{meaning}</dd>
        </div>
      ))}
    </dl>
  )
}
