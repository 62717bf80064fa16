// Each action drives a page, and returns the facts that must hold afterwards if the console did what it showed.
import { expect } from 'vitest'
import type { Seeded } from '../../storage/faults/schedule.ts'
import type { Locator, Page } from '../browser.ts'
import { expectShown, type Facts, readFacts, recordsOf, sum, type TopicFacts, valueAt } from './facts.ts'
import { ACCOUNT, visit, WAIT, type World } from './world.ts'

export interface Step extends World {
  readonly random: Seeded
  readonly name: string
  readonly before: Facts
  /** Adds to the description of the step, which a failure prints. */
  readonly note: (text: string) => void
}

/** Resolves to null if it does not apply to the present facts. */
type Action = (step: Step) => Promise<Facts | null>

const PARTITIONS = 2
const button = (within: Pick<Page, 'getByRole'>, name: string): Locator =>
  within.getByRole('button', { name, exact: true })

function withTopic(facts: Facts, name: string, change: Partial<TopicFacts> | null): Facts {
  const { [name]: old, ...others } = facts.topics
  return { ...facts, topics: change === null ? others : { ...others, [name]: { ...old!, ...change } } }
}

async function press({ random, note }: Step, target: Locator): Promise<void> {
  if (!random.chance(0.5)) return await target.click()
  note('double click')
  await target.dblclick()
}

async function open({ page, before }: Step, href: string): Promise<void> {
  await visit(page, href)
  await expectShown(page, before)
}

async function produce({ kafka, name, random }: Step): Promise<void> {
  const facts = (await readFacts(kafka)).topics[name]!
  const partition = random.pick([0, 1])
  const values = Array.from({ length: random.pick([1, 2, 3]) }, (_, ahead) => valueAt(facts, partition, ahead))
  await kafka.producer().sendBatch(
    name,
    values.map((value) => ({ value, partition })),
  )
}

/** Apache Kafka responds before its metadata and its coordinators have caught up. */
async function recreate(step: Step): Promise<void> {
  const { kafka, name, before } = step
  const { topics, groups } = kafka.admin()
  if (before.topics[name]) await topics.delete(name)
  await expect.poll(() => groups.committed(name), WAIT).toEqual([])
  await topics.create({ name, partitions: PARTITIONS })
  await waitForNewTopic(step)
  await produce(step)
}

async function waitForNewTopic({ kafka, name, before }: Step): Promise<void> {
  const idOf = async () => (await readFacts(kafka)).topics[name]?.id ?? before.topics[name]?.id
  await expect.poll(idOf, WAIT).not.toBe(before.topics[name]?.id)
}

/** May change the topic between a preview and its confirmation. Resolves to the facts after that. */
async function interfere(step: Step): Promise<Facts> {
  const change = step.random.pick([null, produce, recreate])
  if (change !== null) step.note(`meanwhile ${change.name}`)
  await change?.(step)
  return await readFacts(step.kafka)
}

/** Resolves to the dialog's error, or to null once the dialog has closed. */
async function outcomeOf(page: Page): Promise<string | null> {
  const state = `(document.querySelector('dialog [role=alert]')?.textContent ?? (document.querySelector('dialog') && ''))`
  await expect.poll(() => page.evaluate(state), WAIT).not.toBe('')
  const error = await page.evaluate<string | null>(state)
  if (error !== null) await page.keyboard.press('Escape')
  return error
}

/** Previews a deletion or a purge, and confirms it or goes back. */
function destroy(label: 'Delete' | 'Purge'): Action {
  return async (step) => {
    const { page, name, before, random, note } = step
    const previewed = before.topics[name]
    if (previewed === undefined || (label === 'Purge' && recordsOf(previewed) === 0)) return null
    await open(step, '/topics')
    await open(step, `/topics/${name}`)
    await button(page, label).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByText(new RegExp(`^Deletes.* ${recordsOf(previewed)} records?\\.`)).waitFor()
    await page.getByLabel('to confirm').fill(name)
    if (random.chance(0.2)) {
      note('Back')
      await page.evaluate('history.back()')
      await dialog.waitFor({ state: 'detached' })
      return before
    }
    // A tab in the background does not poll, so its dialog stays open even if the topic is gone for a moment.
    await setHidden(page, true)
    const now = await interfere(step)
    const current = now.topics[name]!
    await press(step, button(dialog, label))
    const error = await outcomeOf(page)
    await setHidden(page, false)
    const isStale = current.id !== previewed.id || (recordsOf(previewed) === 0 && recordsOf(current) > 0)
    if (isStale || now.locked.includes(name)) {
      note(isStale ? 'stale' : 'denied')
      expect(error).toMatch(isStale ? /nothing was changed/ : /authoriz|permission/i)
      return now
    }
    expect(error).toBeNull()
    return withTopic(now, name, label === 'Delete' ? null : { starts: previewed.ends })
  }
}

async function setHidden(page: Page, isHidden: boolean): Promise<void> {
  await page.evaluate(`{
    Object.defineProperty(document, 'visibilityState', { value: '${isHidden ? 'hidden' : 'visible'}', configurable: true })
    document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))
  }`)
}

const create: Action = async (step) => {
  const { page, name, before, kafka } = step
  await visit(page, '/topics')
  await visit(page, `/create-topic?name=${name}&partitions=${PARTITIONS}`)
  await press(step, button(page, 'Create topic'))
  if (before.topics[name]) {
    await page.getByText('already exists').waitFor()
    return before
  }
  await page.getByRole('heading', { name }).waitFor()
  await waitForNewTopic(step)
  const empty = { starts: [0, 0], ends: [0, 0], committed: null }
  return withTopic(before, name, { ...(await readFacts(kafka)).topics[name], ...empty })
}

const write: Action = async (step) => {
  const { page, name, before, random } = step
  const facts = before.topics[name]
  if (facts === undefined) return null
  const partition = random.pick([0, 1])
  await visit(page, '/topics')
  await visit(page, `/topics/${name}/write`)
  await page.getByRole('textbox', { name: /^Value/ }).fill(valueAt(facts, partition))
  await page.getByLabel('Partition').fill(String(partition))
  await press(step, button(page, 'Write'))
  await page.getByText('Written to').waitFor()
  return withTopic(before, name, { ends: facts.ends.with(partition, facts.ends[partition]! + 1) })
}

/** The colleague may change the same setting after the preview. */
const configure: Action = async (step) => {
  const { page, colleague, name, before, random, note } = step
  if (before.topics[name] === undefined) return null
  const preview = async (user: Page): Promise<string> => {
    const value = String(Math.floor(random.between(2000, 900_000)))
    await open({ ...step, page: user }, `/topics/${name}/settings?filter=max.message.bytes`)
    await button(user, 'Change').click()
    await user.getByLabel('New value').fill(value)
    await user.getByRole('dialog').getByText('→').waitFor()
    return value
  }
  const confirm = async (user: Page): Promise<string | null> => {
    await press(step, button(user.getByRole('dialog'), 'Change'))
    return await outcomeOf(user)
  }
  const own = await preview(page)
  if (!random.chance(0.5)) {
    expect(await confirm(page)).toBeNull()
    return withTopic(before, name, { maxMessageBytes: own })
  }
  note('the colleague is faster')
  const theirs = await preview(colleague)
  expect([await confirm(colleague), await confirm(page)]).toEqual([
    null,
    expect.stringContaining('nothing was changed'),
  ])
  return withTopic(before, name, { maxMessageBytes: theirs })
}

const commit: Action = async ({ kafka, name, before }) => {
  const facts = before.topics[name]
  if (facts === undefined) return null
  const offsets = facts.starts.map((offset, partition) => ({ topic: name, partition, offset }))
  await kafka.admin().groups.commit(name, offsets)
  return withTopic(before, name, { committed: facts.starts })
}

const skipToEnd: Action = async (step) => {
  const { page, name, kafka, random, note } = step
  const before = await commit(step)
  const facts = before?.topics[name]
  if (before === null || recordsOf(facts!) === 0) return before
  await open({ ...step, before }, '/groups')
  await visit(page, `/groups/${name}/move?to=end`)
  const skipped = async (): Promise<number> => {
    const text = await page.locator('main').innerText()
    return sum(Array.from(text.matchAll(/skips (\d+) record/g), ([, count]) => Number(count)))
  }
  await expect.poll(skipped, WAIT).toBe(recordsOf(facts!))
  if (random.chance(0.5)) {
    note('meanwhile produce')
    await produce(step)
  }
  const now = await readFacts(kafka)
  await press(step, button(page, 'Reset offsets'))
  await button(page, 'Delete').waitFor()
  return withTopic(now, name, { committed: facts!.ends })
}

const toggleLock: Action = async (step) => {
  const { page, kafka, name, before } = step
  if (!before.locked.includes(name)) {
    await kafka.admin().acls.create({ ...ACCOUNT, permission: 'deny', resource: 'topic', name, operation: 'delete' })
    return { ...before, locked: [...before.locked, name].sort() }
  }
  await open(step, '/access')
  await button(page.getByRole('row', { name: new RegExp(name) }), 'Delete').click()
  await press(step, button(page.getByRole('dialog'), 'Delete'))
  expect(await outcomeOf(page)).toBeNull()
  return { ...before, locked: before.locked.filter((topic) => topic !== name) }
}

const changeData: Action = async (step) => {
  await (step.before.topics[step.name] && step.random.chance(0.6) ? produce : recreate)(step)
  return await readFacts(step.kafka)
}

const browse: Action = async ({ page, colleague, name, before, random, note }) => {
  for (const user of [page, colleague]) {
    const href = random.pick(['/topics', '/groups', '/access', `/topics/${name}`, `/topics/${name}`])
    note(href)
    await visit(user, href)
  }
  return before
}

const back: Action = async ({ page, before }) => {
  if (!(await page.evaluate<boolean>('navigation.canGoBack'))) return null
  await page.evaluate('navigation.back().finished.then(() => null)')
  return before
}

export const ACTIONS: Readonly<Record<string, Action>> = {
  create,
  write,
  configure,
  purge: destroy('Purge'),
  delete: destroy('Delete'),
  commit,
  skipToEnd,
  toggleLock,
  changeData,
  browse,
  back,
}
