/** Jumps to any page, topic or group. */
import { signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import type { GroupList, TopicList } from '../../src/api-types.ts'
import { screens } from '../screens/index.ts'
import { call } from '../state/api.ts'
import { go } from '../state/route.ts'

interface Goal {
  readonly name: string
  readonly kind: string
  readonly href: string
}

const SHOWN = 50
const isOpen = signal(false)
const goals = signal<readonly Goal[]>([])

export function openPalette(): void {
  isOpen.value = true
  const pages = screens.filter(({ path }) => !path.includes('{'))
  goals.value = pages.map(({ title, path }) => ({ name: title, kind: 'page', href: path }))
  void addNames()
}

async function addNames(): Promise<void> {
  const [topics, groups] = await Promise.all([
    call<TopicList>('/api/topics').catch(() => null),
    call<GroupList>('/api/groups').catch(() => null),
  ])
  goals.value = [
    ...goals.value,
    ...(topics?.topics ?? []).map(({ name }) => ({ name, kind: 'topic', href: `/topics/${encodeURIComponent(name)}` })),
    ...(groups?.groups ?? []).map(({ id }) => ({ name: id, kind: 'group', href: `/groups/${encodeURIComponent(id)}` })),
  ]
}

/** Names that begin with the text come first. */
function find(text: string): readonly Goal[] {
  const wanted = text.trim().toLowerCase()
  const found = goals.value
    .map((goal) => ({ goal, at: goal.name.toLowerCase().indexOf(wanted) }))
    .filter(({ at }) => at >= 0)
  return found
    .sort((a, b) => Math.min(a.at, 1) - Math.min(b.at, 1))
    .slice(0, SHOWN)
    .map(({ goal }) => goal)
}

export function Palette(): VNode | null {
  return isOpen.value ? <OpenPalette /> : null
}

function OpenPalette(): VNode {
  const dialog = useRef<HTMLDialogElement>(null)
  const text = useSignal('')
  const chosen = useSignal(0)
  const found = find(text.value)
  const close = (): void => {
    isOpen.value = false
  }
  const open = (goal: Goal | undefined): void => {
    if (goal === undefined) return
    close()
    go(goal.href)
  }
  // An ordinary effect runs later. Then the first letters of a fast typist would go to the page.
  useLayoutEffect(() => dialog.current!.showModal(), [])
  useEffect(() => {
    dialog.current!.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' })
  }, [chosen.value])
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (event.key === 'Enter') open(found[chosen.value])
    else if (step !== undefined) chosen.value = Math.max(0, Math.min(found.length - 1, chosen.value + step))
    else return
    event.preventDefault()
  }
  return (
    <dialog class="palette" ref={dialog} onClose={close} aria-label="Go to">
      <input
        class="field"
        role="combobox"
        aria-label="Name of a page, topic or group"
        aria-expanded="true"
        aria-controls="goals"
        aria-activedescendant={found.length === 0 ? undefined : `goal-${chosen.value}`}
        placeholder="Name of a page, topic or group"
        spellcheck={false}
        onKeyDown={onKeyDown}
        onInput={({ currentTarget }) => {
          text.value = currentTarget.value
          chosen.value = 0
        }}
      />
      <ul id="goals" role="listbox" aria-label="Found">
        {found.map((goal, at) => (
          <li
            key={goal.href}
            id={`goal-${at}`}
            role="option"
            aria-selected={at === chosen.value}
            onClick={() => open(goal)}
          >
            <span>{goal.name}</span>
            <span class="dim end">{goal.kind}</span>
          </li>
        ))}
      </ul>
      {found.length === 0 && <p>Nothing has this name.</p>}
    </dialog>
  )
}
