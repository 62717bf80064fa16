// Generated sequences of actions by two users. After each step, an independent client must read what was confirmed,
// and both screens must agree with it. SEED chooses the sequence, and SCREENSHOTS=folder saves the outages.
import { join } from 'node:path'
import { RegistryClient } from '@ottla/schema'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { seed, sized } from '../harness/options.ts'
import { killChild, until } from '../harness/process.ts'
import { Seeded } from '../storage/faults/schedule.ts'
import { type Page, send } from './browser.ts'
import { ACTIONS } from './sequences/actions.ts'
import { expectShown, readFacts, TOPICS } from './sequences/facts.ts'
import { startWorld, visit, WAIT, type World } from './sequences/world.ts'

const ROUNDS = sized(4, 20)

describe.each(['Ottla', 'Apache Kafka'] as const)('%s', (server) => {
  const stack = new AsyncDisposableStack()
  const random = new Seeded(seed)
  let world: World
  beforeAll(async () => {
    world = await startWorld(stack, server)
    await world.kafka.admin().topics.create(TOPICS.map((name) => ({ name, partitions: 2 })))
    await until('the topics', WAIT.timeout, async () => (await readFacts(world.kafka)).topics[TOPICS.at(-1)!])
  })
  afterAll(() => stack.disposeAsync())

  async function screenshot(page: Page, name: string): Promise<void> {
    const folder = process.env['SCREENSHOTS']
    if (folder !== undefined) await page.screenshot({ path: join(folder, `sequences-${server[0]!}-${name}.png`) })
  }

  /** Each round tries every action once, in a random order, on a random topic that it applies to. */
  async function runRounds(rounds: number): Promise<void> {
    const shuffled = <T>(items: readonly T[]): T[] =>
      items
        .map((item) => ({ item, rank: random.float() }))
        .sort((a, b) => a.rank - b.rank)
        .map(({ item }) => item)
    for (const action of Array.from({ length: rounds }, () => shuffled(Object.keys(ACTIONS))).flat()) {
      for (const name of shuffled(TOPICS)) if (await runStep(action, name)) break
    }
  }

  async function runStep(action: string, name: string): Promise<boolean> {
    const { kafka, page, colleague, errors } = world
    const notes = [`${action} ${name}`]
    const note = (text: string): void => void notes.push(text)
    try {
      const expected = await ACTIONS[action]!({ ...world, random, name, before: await readFacts(kafka), note })
      if (expected === null) return false
      await expect.poll(() => readFacts(kafka), WAIT).toEqual(expected)
      for (const user of [page, colleague]) await expectShown(user, expected)
      // A second click could have taken effect after the first comparison.
      expect([await readFacts(kafka), errors]).toEqual([expected, []])
      console.log(notes.join(', '))
      return true
    } catch (error) {
      await screenshot(page, 'failure')
      await screenshot(colleague, 'failure-colleague')
      throw new Error(`seed ${seed}: ${notes.join(', ')}, at ${page.url()} and ${colleague.url()}`, { cause: error })
    }
  }

  test('the cluster and both screens agree after each step', () => runRounds(ROUNDS))

  test('a dead worker makes its connectors unknown', async () => {
    const { page, colleague, worker, broker } = world
    const file = join(broker.dir, 'copy.txt')
    const settings = { 'connector.class': 'FileStreamSink', topics: 'copied', file }
    await world.kafka.admin().topics.create({ name: 'copied' })
    await send(page, 'POST', '/api/connectors', { name: 'copy', settings })
    await visit(page, '/connectors/copy')
    await page.getByRole('row', { name: /Running/ }).waitFor()
    await visit(colleague, '/')
    await killChild(worker)
    await page.getByText('Kafka Connect is not running').waitFor()
    await colleague.getByText(/the connectors \(/).waitFor()
    await screenshot(page, 'worker')
    expect(await page.locator('main .is.ok').count()).toBe(0)
  })

  test('a dead registry makes the matches of a filter unknown', async () => {
    const { page, registry, kafka } = world
    const schema = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'total', type: 'int' }] })
    const client = new RegistryClient(registry.url)
    const { id } = await client.request('registered', 'POST', '/subjects/typed-value/versions', { schema })
    await kafka.admin().topics.create({ name: 'typed', partitions: 1 })
    await kafka.producer().send('typed', { value: Buffer.of(0, 0, 0, 0, id, 14) })
    await killChild(registry)
    await visit(page, `/topics/typed?filter=${encodeURIComponent('total = 7')}`)
    await page.getByText('could not read every record').waitFor()
    await screenshot(page, 'registry')
    expect(await page.locator('main').innerText()).not.toMatch(/0 matches|No matching records/)
  })

  test('both screens report a dead broker, and agree again after its restart', async () => {
    const { page, colleague, broker, kafka } = world
    const before = await readFacts(kafka)
    await visit(page, '/')
    await visit(colleague, '/topics')
    await broker.kill()
    for (const user of [page, colleague]) await user.getByText(/No broker has responded since/).waitFor()
    expect(await page.locator('main').innerText()).not.toContain('Healthy')
    await screenshot(page, 'broker')
    await broker.crash()
    await expect.poll(() => readFacts(kafka), WAIT).toEqual(before)
    await colleague.getByText('The data on this page is out of date').waitFor({ state: 'detached' })
    await runRounds(1)
  })
})
