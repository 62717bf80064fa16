/** Where the palette can go, and which of these goals fit a text. */

export interface Goal {
  readonly name: string
  readonly kind: string
  readonly href: string
  /** Other words for it, each after a space. */
  readonly words: string
  /** For an action: the name of its topic or group. The palette shows an action only if the user types one of its words. */
  readonly subject?: string
}

const SETTINGS = ' settings configs configuration properties retention cleanup compaction'
const PAGE_WORDS: Readonly<Record<string, string>> = {
  '/': ' home dashboard start health',
  '/topics': ' messages records',
  '/groups': ' groups lag offsets',
  '/flow': ' graph lineage',
  '/schemas': ' registry subjects avro protobuf',
  '/connectors': ' connectors sinks sources',
  '/clients': ' connections producers',
  '/cluster': ' brokers nodes controllers quorum kraft disks',
  '/settings': `${SETTINGS} brokers`,
  '/charts': ' metrics graphs throughput',
  '/alerts': ' problems warnings',
  '/access': ' acls permissions rules security',
  '/audit': ' log history changes',
  '/access/users': ' scram passwords accounts',
  '/access/check': ' acls permissions',
  '/access/add': ' acls create new grant allow deny',
  '/move-partitions': ' reassignment rebalance replicas',
  '/create-topic': ' new add',
  '/create-connector': ' new add',
  '/create-schema': ' new add create',
}

export function pageGoal({ title, path }: { readonly title: string; readonly path: string }): Goal {
  return { name: title, kind: 'page', href: path, words: PAGE_WORDS[path] ?? '' }
}

/** `list` is the page that lists such things. */
export function namedGoal(kind: string, list: string, name: string): Goal {
  return { name, kind, href: `${list}/${encodeURIComponent(name)}`, words: ` ${kind}` }
}

export function brokerGoal({ id, address }: { readonly id: number; readonly address: string }): Goal {
  return { name: `Broker ${id}`, kind: address, href: `/cluster/${id}`, words: ` node ${address.toLowerCase()}` }
}

function action(of: Goal, title: string, page: string, words: string): Goal {
  const all = `${words} ${title.toLowerCase()}${of.words}`
  return { name: `${title} ${of.name}`, kind: 'action', href: `${of.href}/${page}`, words: all, subject: of.name }
}

export function topicGoals({ name, isInternal }: { readonly name: string; readonly isInternal: boolean }): Goal[] {
  const topic = namedGoal('topic', '/topics', name)
  const writing = isInternal ? [] : [action(topic, 'Write to', 'write', ' produce send publish record message')]
  return [topic, ...writing, action(topic, 'Settings of', 'settings', SETTINGS)]
}

export function groupGoals({ id }: { readonly id: string }): Goal[] {
  const group = namedGoal('group', '/groups', id)
  return [group, action(group, 'Move the position of', 'move', ' reset offsets seek rewind skip replay')]
}

const SHOWN = 50

/** Each word of the text must be a part of the name, or the beginning of another word for the goal. The best goals come first. */
export function findGoals(goals: readonly Goal[], text: string): Goal[] {
  const wanted = text.trim().toLowerCase()
  const words = wanted.split(/\s+/)
  const ranks: Goal[][] = [[], [], [], [], []]
  for (const goal of goals) {
    const name = (goal.subject ?? goal.name).toLowerCase()
    const others = words.filter((word) => !name.includes(word))
    if (!others.every((word) => goal.words.includes(` ${word}`))) continue
    if (goal.subject !== undefined) {
      if (others.some((word) => word !== 'topic' && word !== 'group')) ranks[4]!.push(goal)
    } else if (others.length > 0) ranks[3]!.push(goal)
    else ranks[name === wanted ? 0 : name.startsWith(wanted) ? 1 : 2]!.push(goal)
  }
  return ranks.flatMap((rank) => rank.slice(0, SHOWN)).slice(0, SHOWN)
}

/** The palette does not load the names of settings. The page of the settings searches them. */
export function settingsSearch(text: string): Goal[] {
  const word = text.trim()
  if (!/^[a-z][a-z\d.]{2,}$/i.test(word)) return []
  return [
    { name: `Search the cluster settings for ${word}`, kind: 'search', href: `/settings?filter=${word}`, words: '' },
  ]
}
