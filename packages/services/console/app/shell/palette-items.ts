/** The items of the command palette, and their matching and ranking. */
import { hrefOf } from '../../src/http/group-path.ts'
import type { TopicEntry } from '../../src/team-types.ts'

export interface PaletteItem {
  readonly name: string
  readonly kind: string
  readonly href: string
  /** Additional keywords, each preceded by a space. */
  readonly keywords: string
  /**
   * For an action: the name of its topic or group. The palette shows an action only after `>`, if it is recent, or if
   * the user types one of its words.
   */
  readonly subject?: string
  /** True if selecting the item copies its name instead of navigating. */
  readonly isCopied?: boolean
}

const SETTINGS_KEYWORDS = ' settings configs configuration properties retention cleanup compaction'
const PAGE_KEYWORDS: Readonly<Record<string, string>> = {
  '/': ' home dashboard start health',
  '/topics': ' messages records',
  '/groups': ' groups lag offsets',
  '/flow': ' graph lineage tags pii',
  '/schemas': ' registry subjects avro protobuf',
  '/connectors': ' connectors sinks sources',
  '/clients': ' connections producers',
  '/transactions': ' txn hanging blocked',
  '/quotas': ' limits throttling',
  '/cluster': ' brokers nodes controllers quorum kraft disks',
  '/settings': `${SETTINGS_KEYWORDS} brokers`,
  '/mirrors': ' mirroring replication disaster recovery failover',
  '/charts': ' metrics graphs throughput',
  '/alerts': ' problems warnings',
  '/access': ' acls permissions rules security',
  '/audit': ' log history changes',
  '/access/users': ' scram passwords accounts',
  '/access/check': ' acls permissions',
  '/access/add': ' acls create new grant allow deny',
  '/move-partitions': ' move reassignment rebalance replicas',
  '/demo': ' stop shop example sample',
  '/create-topic': ' new add',
  '/create-connector': ' new add',
  '/create-schema': ' new add create',
}

export function pageItem({ title, path }: { readonly title: string; readonly path: string }): PaletteItem {
  return { name: title, kind: 'page', href: path, keywords: PAGE_KEYWORDS[path] ?? '' }
}

/** `list` is the path of the page that lists this kind of resource. */
export function resourceItem(kind: string, list: string, name: string): PaletteItem {
  return { name, kind, href: hrefOf(`${list}/`, name), keywords: ` ${kind}` }
}

export function brokerItem({ id, address }: { readonly id: number; readonly address: string | null }): PaletteItem {
  const kind = address ?? 'down'
  return { name: `Broker ${id}`, kind, href: `/cluster/${id}`, keywords: ` node ${kind.toLowerCase()}` }
}

function actionItem(of: PaletteItem, title: string, page: string, words: string): PaletteItem {
  const all = `${words} ${title.toLowerCase()}${of.keywords}`
  return { name: `${title} ${of.name}`, kind: 'action', href: `${of.href}/${page}`, keywords: all, subject: of.name }
}

interface TopicSummary {
  readonly name: string
  readonly isInternal: boolean
  readonly isDeadLetter?: boolean
  readonly entry?: TopicEntry | undefined
}

export function topicItems({ name, isInternal, isDeadLetter = false, entry }: TopicSummary): PaletteItem[] {
  const topic = resourceItem('topic', '/topics', name)
  const writing = isInternal ? [] : [actionItem(topic, 'Write to', 'write', ' produce send publish record message')]
  const failures = isDeadLetter
    ? [actionItem(topic, 'Failed records in', 'failures', ' send back redrive dead letters')]
    : []
  const text = entry === undefined ? '' : [entry.owner, ...entry.tags, entry.description].join(' ').toLowerCase()
  // `team-checkout` is also found by `checkout`.
  const words = text === '' ? '' : ` ${text} ${text.replace(/[^\p{L}\p{N}]+/gu, ' ')}`
  return [
    { ...topic, keywords: topic.keywords + words },
    ...writing,
    ...failures,
    actionItem(topic, 'Settings of', 'settings', SETTINGS_KEYWORDS),
  ]
}

export function groupItems({ id }: { readonly id: string }): PaletteItem[] {
  const group = resourceItem('group', '/groups', id)
  return [group, actionItem(group, 'Reset offsets of', 'move', ' move position seek rewind skip replay')]
}

const MAX_RESULTS = 50
const MAX_RECENT = 10

/** Prefixes that restrict a search to certain kinds. */
const PREFIXES: Readonly<Record<string, readonly string[]>> = {
  '>': ['page', 'action', '?'],
  '#': ['topic'],
  '@': ['group'],
}

/** `recent` contains the URLs of recent selections, newest first. */
export function addRecent(recent: readonly string[], href: string): readonly string[] {
  return [href, ...recent.filter((previous) => previous !== href)].slice(0, MAX_RECENT)
}

/**
 * Every search word must be a substring of the name or a prefix of a keyword. Exact matches rank first, then recent
 * selections, then the rest. Falls back to fuzzy matching if nothing matches.
 */
export function searchItems(
  items: readonly PaletteItem[],
  text: string,
  recent: readonly string[] = [],
): PaletteItem[] {
  const typed = text.trim().toLowerCase()
  const kinds = PREFIXES[typed.charAt(0)]
  const searchText = kinds === undefined ? typed : typed.slice(1).trim()
  const words = searchText.split(/\s+/).map((word) => ({ word, other: ` ${word}` }))
  const chosen = new Set(recent)
  const ranks: PaletteItem[][] = [[], [], [], [], [], []]
  let original = ''
  let name = ''
  let others = words
  for (const item of items) {
    if (kinds?.includes(item.kind) === false) continue
    // Actions follow their topic or group in the list, so they reuse its name match.
    if (original !== (item.subject ?? item.name)) {
      original = item.subject ?? item.name
      name = original.toLowerCase()
      others = words.filter(({ word }) => !name.includes(word))
    }
    if (!others.every(({ other }) => item.keywords.includes(other))) continue
    let rank: number
    if (item.subject === undefined && name === searchText) rank = 0
    else if (chosen.has(item.href)) rank = 1
    else if (item.subject === undefined) rank = others.length > 0 ? 4 : name.startsWith(searchText) ? 2 : 3
    else if (kinds !== undefined || others.some(({ word }) => word !== 'topic' && word !== 'group')) rank = 5
    else continue
    if (ranks[rank]!.length < MAX_RESULTS) ranks[rank]!.push(item)
  }
  ranks[1]!.sort((a, b) => recent.indexOf(a.href) - recent.indexOf(b.href))
  const found = ranks.flat()
  if (found.length > 0) return found.slice(0, MAX_RESULTS)
  const named = items.filter(({ kind, subject }) => subject === undefined && kinds?.includes(kind) !== false)
  return fuzzyMatches(named, searchText.replace(/\s/g, ''))
}

/** Finds names that contain the letters as a subsequence, tightest match first. */
function fuzzyMatches(items: readonly PaletteItem[], letters: string): PaletteItem[] {
  const found: { readonly item: PaletteItem; readonly span: number }[] = []
  for (const item of items) {
    const name = item.name.toLowerCase()
    let end = 0
    for (let at = 0; at < letters.length && end >= 0; at++) end = name.indexOf(letters[at]!, end) + 1 || -1
    if (end < 0) continue
    // Scan backwards to find the latest possible start.
    let begin = end
    for (let at = letters.length - 1; at >= 0; at--) begin = name.lastIndexOf(letters[at]!, begin - 1)
    found.push({ item, span: end - begin })
  }
  found.sort((a, b) => a.span - b.span)
  return found.slice(0, MAX_RESULTS).map(({ item }) => item)
}

/** The palette does not load the names of settings. The page of the settings searches them. */
export function settingsSearch(text: string): PaletteItem[] {
  const word = text.trim()
  if (!/^[a-z][a-z\d.]{2,}$/i.test(word)) return []
  return [
    { name: `Search the cluster settings for ${word}`, kind: 'search', href: `/settings?filter=${word}`, keywords: '' },
  ]
}
