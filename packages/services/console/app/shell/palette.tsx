/** The command palette: jumps to a page, a resource or an action. */
import { CONNECT_CONFIG_TOPIC, SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { signal, useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import type { ClusterPage, ConnectorList, GroupList, TopicList } from '../../src/api-types.ts'
import type { SubjectList } from '../../src/schema-types.ts'
import type { Catalog } from '../../src/team-types.ts'
import { screenAt, screens } from '../screens/index.ts'
import { callApi } from '../state/api.ts'
import { currentUrl, navigate } from '../state/route.ts'
import { persistedClusterSignal } from '../state/saved.ts'
import { openShortcutList } from './key-list.tsx'
import {
  addRecent,
  brokerItem,
  groupItems,
  type PaletteItem,
  pageItem,
  resourceItem,
  searchItems,
  settingsSearch,
  topicItems,
} from './palette-items.ts'
import { timeItems } from './time-items.ts'

const SHORTCUTS_ITEM: PaletteItem = { name: 'Keyboard shortcuts', kind: '?', href: '#keys', keywords: ' keys help' }

/** After this timeout, the palette matches topics by name only. */
const CATALOG_TIMEOUT_MS = 5000

type Topics = Promise<TopicList['topics']>

async function withEntries(topics: Topics): Promise<readonly PaletteItem[]> {
  const slow = AbortSignal.timeout(CATALOG_TIMEOUT_MS)
  const [all, catalog] = await Promise.all([
    topics,
    callApi<Catalog>('/api/catalog', { signal: slow }).catch(() => null),
  ])
  const entries = new Map(catalog?.entries.map((entry) => [entry.topic, entry]))
  return all
    .toSorted((a, b) => Number(a.isInternal) - Number(b.isInternal))
    .flatMap((topic) => topicItems({ ...topic, entry: entries.get(topic.name) }))
}

/** Each source is loaded on its own, so that a slow one does not hold up the others. */
const SOURCES: readonly ((topics: Topics) => Promise<readonly PaletteItem[]>)[] = [
  withEntries,
  async () => (await callApi<GroupList>('/api/groups')).groups.flatMap(groupItems),
  async () => (await callApi<ClusterPage>('/api/cluster')).brokers.map(brokerItem),
  loadIfTopicExists(SCHEMAS_TOPIC, async () =>
    (await callApi<SubjectList>('/api/schemas')).subjects.map(({ name }) => resourceItem('schema', '/schemas', name)),
  ),
  loadIfTopicExists(CONNECT_CONFIG_TOPIC, async () =>
    (await callApi<ConnectorList>('/api/connectors')).connectors.map(({ name }) =>
      resourceItem('connector', '/connectors', name),
    ),
  ),
]

/** In `ottla dev`, a request would start the registry or Connect, so query a service only if its topic exists. */
function loadIfTopicExists(
  topic: string,
  load: () => Promise<readonly PaletteItem[]>,
): (topics: Topics) => Promise<readonly PaletteItem[]> {
  return async (topics) => ((await topics).some(({ name }) => name === topic) ? await load() : [])
}

const isOpen = signal(false)
/** Recent selections, one URL per line. Only those that match an item of the current user are shown. */
const recentSelections = persistedClusterSignal('recent')
const HINTS = { '>': 'commands', '#': 'topics', '@': 'groups', '=': 'times' }

export function openPalette(): void {
  isOpen.value = true
}

/** The items loaded so far, and whether they include the topics and groups. */
function useItems(): { readonly items: readonly PaletteItem[]; readonly hasNames: boolean } {
  const loaded = useSignal(SOURCES.map((): readonly PaletteItem[] | null => null))
  useLayoutEffect(() => {
    const topics = callApi<TopicList>('/api/topics').then((list) => list.topics)
    const add = async (index: number): Promise<void> => {
      // Many clusters have no registry or no Connect, and a user may not be allowed to see everything.
      const items = await SOURCES[index]!(topics).catch(() => [])
      loaded.value = loaded.value.with(index, items)
    }
    for (const at of SOURCES.keys()) void add(at)
  }, [])
  return useMemo(() => {
    const pages = screens.filter(({ path, needsQuery }) => !path.includes('{') && needsQuery !== true).map(pageItem)
    const [topics, groups] = loaded.value
    return {
      items: [...pages, SHORTCUTS_ITEM, ...loaded.value.flatMap((items) => items ?? [])],
      hasNames: topics !== null && groups !== null,
    }
  }, [loaded.value])
}

function currentTopic(): string | null {
  const found = screenAt(currentUrl.value.pathname)
  return found?.screen.path.startsWith('/topics/') === true ? found.name : null
}

async function copy(text: string): Promise<string> {
  try {
    await navigator.clipboard.writeText(text)
    return `Copied ${text}`
  } catch {
    return 'The browser denied access to the clipboard.'
  }
}

export function Palette(): VNode | null {
  return isOpen.value ? <PaletteDialog /> : null
}

function PaletteDialog(): VNode {
  const dialog = useRef<HTMLDialogElement>(null)
  const text = useSignal('')
  const chosen = useSignal(0)
  const { items, hasNames } = useItems()
  const copied = useSignal('')
  const recent = recentSelections.value.split('\n').filter(Boolean)
  const typed = text.value.trim()
  const isTime = typed.startsWith('=')
  const found = useMemo(
    () =>
      isTime
        ? timeItems(typed.slice(1), Date.now(), currentTopic())
        : [...searchItems(items, typed, recent), ...(hasNames ? settingsSearch(typed) : [])],
    [items, typed],
  )
  const close = (): void => {
    isOpen.value = false
  }
  const open = (item: PaletteItem | undefined): void => {
    if (item === undefined) return
    if (item.isCopied === true) {
      void copy(item.name).then((result) => (copied.value = result))
      return
    }
    if (item.kind !== 'search') recentSelections.value = addRecent(recent, item.href).join('\n')
    close()
    if (item === SHORTCUTS_ITEM) openShortcutList()
    else navigate(item.href)
  }
  // A passive effect would run too late, and the first keystrokes would go to the page.
  useLayoutEffect(() => dialog.current!.showModal(), [])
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
        aria-label="A page, a name or an action"
        aria-expanded="true"
        aria-controls="goals"
        aria-describedby="prefixes"
        aria-activedescendant={found.length === 0 ? undefined : `goal-${chosen.value}`}
        placeholder="A page, a name, or an action such as: write orders"
        spellcheck={false}
        onKeyDown={onKeyDown}
        onInput={({ currentTarget }) => {
          text.value = currentTarget.value
          chosen.value = 0
          copied.value = ''
        }}
      />
      <PrefixHints />
      <Matches found={found} selected={chosen.value} recent={recent} open={open} />
      <p role="status">
        {found.length === 0
          ? emptyMessage(isTime, hasNames)
          : isTime
            ? copied.value || 'Enter copies the selected value.'
            : null}
      </p>
    </dialog>
  )
}

function PrefixHints(): VNode {
  return (
    <div id="prefixes" class="bar">
      {Object.entries(HINTS).map(([prefix, meaning]) => (
        <span key={prefix}>
          <kbd>{prefix}</kbd> {meaning}
        </span>
      ))}
    </div>
  )
}

interface MatchesProps {
  readonly found: readonly PaletteItem[]
  readonly selected: number
  readonly recent: readonly string[]
  readonly open: (item: PaletteItem) => void
}

function Matches({ found, selected, recent, open }: MatchesProps): VNode {
  const list = useRef<HTMLUListElement>(null)
  useEffect(() => {
    list.current!.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' })
  }, [selected])
  return (
    <ul ref={list} id="goals" role="listbox" aria-label="Results">
      {found.map((item, index) => (
        <li
          key={item.href}
          id={`goal-${index}`}
          role="option"
          aria-selected={index === selected}
          onClick={() => open(item)}
        >
          <span>{item.name}</span>
          <span class="dim end">
            {recent.includes(item.href) && 'recent · '}
            {item.kind}
          </span>
        </li>
      ))}
    </ul>
  )
}

function emptyMessage(isTime: boolean, hasNames: boolean): string {
  if (isTime) return 'Type a timestamp such as 1771070400000, or a time such as 2026-02-14 12:00.'
  return hasNames ? 'No results.' : 'Loading …'
}
