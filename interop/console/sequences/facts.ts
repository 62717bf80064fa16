// What the independent client reads from the cluster, and what a page must therefore show.
import type { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import type { Page } from '../browser.ts'
import { WAIT } from './world.ts'

export const TOPICS = ['gen-a', 'gen-b', 'gen-c'] as const

export interface TopicFacts {
  readonly id: string
  /** Indexed by partition. */
  readonly starts: readonly number[]
  readonly ends: readonly number[]
  readonly maxMessageBytes: string
  /** The offsets of the group with the topic's name. null if it has none. */
  readonly committed: readonly number[] | null
}

export interface Facts {
  readonly topics: Readonly<Record<string, TopicFacts | undefined>>
  /** The topics that an ACL forbids the console to delete or purge. */
  readonly locked: readonly string[]
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)
export const recordsOf = ({ starts, ends }: TopicFacts): number => sum(ends) - sum(starts)
const byPartition = <T extends { readonly partition: number }>(items: readonly T[]): T[] =>
  items.toSorted((a, b) => a.partition - b.partition)

export async function readFacts(kafka: Kafka): Promise<Facts> {
  const admin = kafka.admin()
  const topics: Record<string, TopicFacts> = {}
  for (const { name, id } of (await admin.topics.list()).filter((topic) => topic.name.startsWith('gen-'))) {
    const ranges = byPartition(await admin.offsets.ranges(name))
    const [config] = await admin.configs.describe({ type: 'topic', name }, { keys: ['max.message.bytes'] })
    const committed = byPartition(await admin.groups.committed(name)).map(({ offset }) => offset)
    topics[name] = {
      id,
      starts: ranges.map(({ from }) => from),
      ends: ranges.map(({ to }) => to),
      maxMessageBytes: config!.entries[0]!.value!,
      committed: committed.length === 0 ? null : committed,
    }
  }
  return { topics, locked: (await admin.acls.list({ permission: 'deny' })).map(({ name }) => name).sort() }
}

/** The texts in `column`, by the generated name in their row. */
function readColumn(page: Page, column: string): Promise<Record<string, string>> {
  return page.evaluate(`{
    const index = [...document.querySelectorAll('main thead th')].findIndex((head) => ${column}.test(head.textContent))
    Object.fromEntries([...document.querySelectorAll('main tbody tr')].flatMap((row) => {
      const name = /gen-[a-z]/.exec(row.textContent)?.[0]
      return name === undefined ? [] : [[name, row.children[index].textContent]]
    }))
  }`)
}

/** Waits until the page, wherever it is, agrees with the facts. */
export async function expectShown(page: Page, { topics, locked }: Facts): Promise<void> {
  const [, section, name, tab] = (await page.evaluate<string>('location.pathname')).split('/')
  const all = Object.entries(topics as Record<string, TopicFacts>)
  const expectColumn = (column: string, rows: readonly (readonly [string, unknown])[]) =>
    expect.poll(() => readColumn(page, column), WAIT).toEqual(Object.fromEntries(rows))
  if (section === 'access') {
    await page.getByText('all topics').waitFor()
    await expectColumn(
      '/^Permission/',
      locked.map((topic) => [topic, 'may not delete']),
    )
  } else if (section === 'groups' && name === undefined) {
    const lagOf = ({ committed, starts, ends }: TopicFacts): number =>
      sum(ends.map((end, partition) => end - Math.max(committed![partition]!, starts[partition]!)))
    const lags = all.flatMap(([group, facts]) => (facts.committed ? [[group, String(lagOf(facts))] as const] : []))
    // A group outlives the offsets of a deleted topic.
    const isRelevant = ([group, lag]: [string, string]) => topics[group]?.committed || /[1-9]/.test(lag)
    const shown = async () => Object.entries(await readColumn(page, '/^Lag(?!,)/')).filter(isRelevant)
    await expect.poll(async () => Object.fromEntries(await shown()), WAIT).toEqual(Object.fromEntries(lags))
  } else if (section === 'topics' && name === undefined) {
    await expectColumn(
      '/^Records/',
      all.map(([topic, facts]) => [topic, String(recordsOf(facts))]),
    )
  } else if (section === 'topics' && name!.startsWith('gen-') && tab !== 'write') {
    await expectTopicShown(page, topics[name!], tab)
  }
}

async function expectTopicShown(page: Page, facts: TopicFacts | undefined, tab: string | undefined): Promise<void> {
  const text = (): Promise<string> => page.locator('main').innerText()
  if (facts === undefined) {
    await expect.poll(text, WAIT).toContain('does not exist')
    expect(await page.getByRole('button', { name: 'Purge' }).count()).toBe(0)
    return
  }
  await expect.poll(text, WAIT).toMatch(new RegExp(`≈\\s${recordsOf(facts)}\\srecord`))
  if (tab === 'settings') await expect.poll(text, WAIT).toContain(facts.maxMessageBytes)
  // Each value names the topic id and the position that it was written for.
  const isStored = (value: string): boolean => {
    const [id, partition, offset] = value.split(' ') as [string, string, string]
    const index = Number(partition)
    return id === facts.id && Number(offset) >= facts.starts[index]! && Number(offset) < facts.ends[index]!
  }
  const listed = async () => Array.from((await text()).matchAll(/<(\S+ \d+ \d+)>/g), ([, value]) => value!)
  await expect.poll(async () => (await listed()).filter((value) => !isStored(value)), WAIT).toEqual([])
}

export function valueAt({ id, ends }: TopicFacts, partition: number, ahead = 0): string {
  return `<${id} ${partition} ${ends[partition]! + ahead}>`
}
