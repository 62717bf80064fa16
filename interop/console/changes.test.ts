// Each change in the browser is compared with what an independent client reads from the cluster.
import { RegistryClient } from '@ottla/schema'
import { expect, test } from 'vitest'
import { type Locator, replaceText, send } from './browser.ts'
import { openDevConsole, WAIT } from './dev-console.ts'

const { addresses, page, kafka, run, check } = await openDevConsole('changes', {}, 'America/New_York')
const admin = kafka.admin()
const producer = kafka.producer()
const registry = new RegistryClient(addresses.registry)
const dialog = page.getByRole('dialog')

const button = (name: string, within: Pick<Locator, 'getByRole'> = page): Locator =>
  within.getByRole('button', { name, exact: true })
const create = (...names: string[]) => admin.topics.create(names.map((name) => ({ name, partitions: 1 })))
const write = (topic: string, count: number, record: object = {}) =>
  producer.sendBatch(
    topic,
    Array.from({ length: count }, () => ({ value: 'a', ...record })),
  )
const range = async (topic: string) => (await admin.offsets.ranges(topic)).flatMap(({ from, to }) => [from, to])
const avro = (...names: string[]): string =>
  JSON.stringify({ type: 'record', name: 'Row', fields: names.map((name) => ({ name, type: 'int', default: 0 })) })
const register = (subject: string, schema: string) =>
  registry.request('registered', 'POST', `/subjects/${subject}/versions`, { schema })

async function confirm(label: string): Promise<void> {
  await button(label, dialog).click()
  await dialog.waitFor({ state: 'detached' })
}

async function firstValue(topic: string): Promise<Buffer | null> {
  for await (const { value } of kafka.consumer({ topics: [topic], autoOffsetReset: 'earliest' })) return value
  return null
}

test('a redrive sends and deletes only the records in its dialog', async () => {
  await create('mail.dlq', 'mailer.retry.0')
  const fail = (count: number, reason: string) =>
    write('mail.dlq', count, { headers: { '__dlq.errors.group': 'mailer', '__dlq.errors.message': reason } })
  await fail(6, 'no stamp')
  await page.goto('/topics/mail.dlq/failures')
  await button('Redrive all').click()
  await page.getByLabel('Delete the records from this topic').click()
  await dialog.getByText(/deletes up to 6 records/).waitFor()
  await dialog.getByText('Group mailer does not exist').waitFor()
  await fail(20, 'no envelope')
  await page.getByLabel('to confirm').fill('mail.dlq')
  await check('redrive')
  await confirm('Redrive all')
  expect(await range('mail.dlq')).toEqual([6, 26])
  await page.getByText('20 dead letters pending').waitFor()
})

test('a stale plan changes nothing, and its replacement needs a new confirmation', async () => {
  await create('scratch')
  await page.goto('/topics/scratch')
  await button('Delete').click()
  await dialog.locator('input:focus').fill('scratch')
  // Like a tab in the background, the page does not poll, and so cannot notice that the topic was gone.
  await page.route('**/api/topics/scratch', async (route) => {
    if ('content-type' in route.request().headers()) await route.continue()
  })
  await admin.topics.delete('scratch')
  await create('scratch')
  await write('scratch', 3)
  await button('Delete', dialog).click()
  await dialog.getByText('nothing was changed').waitFor()
  await dialog.getByText('Deletes the topic and up to 3 records').waitFor()
  expect(await button('Delete', dialog).isDisabled()).toBe(true)
  await check('stale')
  await button('Cancel').click()
  await button('Purge').click()
  await page.getByLabel('to confirm').fill('scratch')
  await write('scratch', 2)
  await check('purge')
  await confirm('Purge')
  expect(await range('scratch')).toEqual([3, 5])
  await page.unrouteAll()
})

test('a shorter retention shows its unit and the records that it deletes', async () => {
  await create('history')
  await write('history', 4, { timestamp: Date.now() - 60_000 })
  await page.goto('/topics/history/settings?filter=retention.ms')
  await button('Change', page.getByRole('row', { name: /^retention.ms/ })).click()
  await page.getByLabel('New value').fill('30')
  await page.keyboard.press('Enter')
  await dialog.getByText('→ 30 ms').waitFor()
  await dialog.getByText('deletes up to 4 records').waitFor()
  expect(await button('Change', dialog).isDisabled()).toBe(true)
  await check('retention')
})

test('a bulk purge keeps the records that arrive after its preview', async () => {
  await create('bulk-a', 'bulk-b')
  await write('bulk-a', 2)
  await page.goto('/topics?filter=bulk-')
  for (const topic of ['bulk-a', 'bulk-b']) await page.getByLabel(`Select ${topic}`).click()
  await button('Purge').click()
  await dialog.getByText('Left out: There are no records').waitFor()
  await page.getByLabel('to confirm').fill('1')
  for (const topic of ['bulk-a', 'bulk-b']) await write(topic, 1)
  await check('bulk')
  await button('Purge', dialog).click()
  await dialog.getByText('1 of 1 done').waitFor()
  expect([await range('bulk-a'), await range('bulk-b')]).toEqual([
    [2, 3],
    [0, 1],
  ])
})

test('a reset to a time means the same instant in every time zone', async () => {
  await admin.topics.create({ name: 'ticks', partitions: 1, configs: { 'retention.ms': '-1' } })
  for (const hour of [11, 13, 18]) await write('ticks', 1, { timestamp: Date.UTC(2026, 0, 5, hour) })
  await admin.groups.commit('clock', { topic: 'ticks', partition: 0, offset: 3 })
  await page.goto('/groups/clock/move?to=time')
  await page.getByLabel('Value').fill('2026-01-05T12:00')
  await page.getByText('replays 1 record').waitFor()
  await page.getByLabel('Time zone').selectOption('utc')
  await expect.poll(() => page.getByLabel('Value').inputValue(), WAIT).toBe('2026-01-05T17:00')
  await expect.poll(() => decodeURIComponent(page.url()), WAIT).toContain('2026-01-05T17:00:00.000Z')
  await page.goto(page.url())
  await page.getByText('replays 1 record').waitFor()
  await check('reset')
  await button('Reset offsets').click()
  await expect.poll(() => admin.groups.committed('clock'), WAIT).toMatchObject([{ offset: 2 }])
})

test('a hidden Deny does not apply to a preset', async () => {
  await page.goto('/access/add?for=other&user=alice&name=orders&group=billing')
  await page.getByLabel('Deny instead of allow').click()
  await page.getByText('Read a topic').click()
  await page.getByRole('textbox', { name: 'Consumer group' }).waitFor()
  expect(await page.locator('form li').allInnerTexts()).toEqual(
    Array(2).fill(expect.stringMatching(/^alice may (?!not)/)),
  )
})

test('adding a user does not replace a password', async () => {
  await admin.users.setPassword('alice', { password: 'first' })
  await page.goto('/access/users')
  await button('Add user').click()
  await page.getByRole('textbox', { name: 'Name' }).fill('alice')
  await page.locator('[name=password]').fill('second')
  await button('Add user', dialog).click()
  await dialog.getByText('user "alice" already exists').waitFor()
  await check('user')
})

test("a connector's secret survives an untouched dialog and an edit of the other settings", async () => {
  const settings = { 'connector.class': 'FileStreamSource', file: '/nothing', topic: 'lines', 'db.password': 'secret' }
  await page.goto('/connectors')
  await send(page, 'POST', '/api/connectors', { name: 'lines', settings })
  await page.goto('/connectors/lines/settings')
  await button('Change', page.getByRole('row', { name: /^db.password/ })).click()
  await page.keyboard.press('Enter')
  await dialog.locator('[type=password]').waitFor()
  expect(await button('Change', dialog).isDisabled()).toBe(true)
  await check('secret')
  await button('Cancel').click()

  await button('Reconfigure').click()
  const edit = (config: object) => page.getByLabel('Configuration as JSON').fill(JSON.stringify(config, null, 2))
  await edit({ file: '/nothing', topic: 'lines', transforms: 'route' })
  await dialog.getByText(/^transforms.*type/).waitFor()
  expect(await button('Reconfigure', dialog).isDisabled()).toBe(true)
  const transform = {
    transforms: 'route',
    'transforms.route.type': 'org.apache.kafka.connect.transforms.RegexRouter',
    'transforms.route.regex': '.*',
    'transforms.route.replacement': 'routed',
  }
  await edit({ file: '/nothing', topic: 'lines', ...transform })
  await dialog.getByText('The connector restarts').waitFor()
  await check('configuration')
  await confirm('Reconfigure')
  // The worker's API hides secrets, but its topic has them.
  for await (const { value } of kafka.consumer({ topics: ['connect-configs'], autoOffsetReset: 'earliest' })) {
    if (!String(value).includes('routed')) continue
    expect(JSON.parse(String(value))).toMatchObject({ properties: { ...settings, ...transform } })
    break
  }
  await check('connector-settings')
})

test('a resent record is encoded for its destination', async () => {
  await create('plain', 'typed', 'plain-copy')
  await register('typed-value', avro('n'))
  await producer.send('plain', { value: '{"n":1}' })
  const resend = async (from: string, to: string): Promise<void> => {
    await page.goto(`/topics/${from}/write?from=0:0`)
    await page.locator('[name=topic]').fill(to)
    await button('Write').click()
    await page.getByText('Written to').waitFor()
  }
  await resend('plain', 'typed')
  expect((await firstValue('typed'))!.toString('hex')).toMatch(/^00.{8}02$/)
  await check('resend')
  await resend('typed', 'plain-copy')
  expect(String(await firstValue('plain-copy'))).toBe('{"n":1}')
})

test('an edited copy keeps its line endings', async () => {
  for (const [index, original] of ['a\rb,c\r', 'a\r\nb,c', 'a\r\nb,c\n'].entries()) {
    const [from, to] = [`lines-${index}`, `lines-${index}-copy`]
    await create(from, to)
    await producer.send(from, { value: original })
    await page.goto(`/topics/${from}/write?from=0:0`)
    await page.locator('[name=topic]').fill(to)
    const edited = original.replace(',', '.')
    // No text field can show mixed line endings.
    if (index === 2) await page.getByLabel('Value in base64').fill(btoa(edited))
    else await replaceText(page, 'Value', edited.replaceAll(/\r\n?/g, '\n'))
    await button('Write').click()
    await page.getByText('Written to').waitFor()
    expect(String(await firstValue(to))).toBe(edited)
  }
})

test('a purge names the groups with unread records, which then are out of range', async () => {
  await admin.topics.create({
    name: 'unread',
    partitions: 1,
    configs: { 'retention.ms': '-1', 'retention.bytes': '1000000000' },
  })
  await write('unread', 100)
  await admin.groups.commit('sleeper', { topic: 'unread', partition: 0, offset: 10 })
  await page.goto('/groups/sleeper')
  await page.getByText('Oldest unread expires').waitFor()
  expect(await page.getByText(/^never$/).count()).toBe(0)
  await page.goto('/topics/unread')
  await button('Purge').click()
  await dialog.getByText('These have unread records: sleeper').waitFor()
  await page.getByLabel('to confirm').fill('unread')
  await confirm('Purge')
  await page.goto('/groups/sleeper')
  await page.getByText('has missed up to 90 deleted records').waitFor()
  await check('out-of-range')
  await page.goto('/')
  await page.getByText('has missed up to 90 deleted records').waitFor()
  await check('out-of-range-overview')
})

test('the second click of a double click does nothing, also after the first has finished', async () => {
  const secondClick = (selector: string) =>
    page.evaluate(
      `document.querySelector('${selector}').dispatchEvent(new MouseEvent('click', { detail: 2, bubbles: true, cancelable: true }))`,
    )
  await create('clicks')
  await page.goto('/topics/clicks/write')
  await page.getByRole('textbox', { name: /^Value/ }).fill('{"n":1}')
  await button('Write').click()
  await page.getByText('Written to').waitFor()
  await secondClick('form .button.main')
  await page.getByText('Written to').waitFor()
  await page.goto('/sql')
  await run(`create stream clicks (n int) with (kafka_topic = 'clicks', value_format = 'json')`)
  await page.getByRole('row', { name: /^CLICKS/ }).waitFor()
  await replaceText(page, 'Statements', 'insert into clicks (n) values (2)')
  await button('Run').click()
  await expect.poll(() => button('Stop').isDisabled(), WAIT).toBe(true)
  await secondClick('.sql .button.main')
  await expect.poll(() => button('Stop').isDisabled(), WAIT).toBe(true)
  expect(await range('clicks')).toEqual([0, 2])
})

test('a cleared number field stays empty', async () => {
  await page.goto('/create-topic?name=three&partitions=12')
  await page.getByLabel('Partitions').fill('')
  await page.keyboard.type('3')
  expect(await page.getByLabel('Partitions').inputValue()).toBe('3')
  await check('create-topic')
  await button('Create topic').click()
  await page.getByRole('heading', { name: 'three' }).waitFor()
  expect((await admin.topics.describe('three'))[0]!.partitions).toHaveLength(3)
})

test("a schema draft does not drop a colleague's field", async () => {
  await register('shared-value', avro('a'))
  await page.goto('/schemas/shared-value')
  await page.getByRole('link', { name: 'New version' }).click()
  await page.getByText('Identical to version 1').waitFor()
  await replaceText(page, 'Schema', avro('a', 'mine'))
  await register('shared-value', avro('a', 'theirs'))
  await page.getByText('Version 2 was registered while you were editing').waitFor()
  expect(await button('Register').isDisabled()).toBe(true)
  await check('schema')
  await replaceText(page, 'Schema', avro('a', 'theirs', 'mine'))
  await button('I have merged them').click()
  await button('Register').click()
  await page.getByText('3 versions').waitFor()
})

test('the write form refuses a tombstone without a key, and a header without a name', async () => {
  await create('strict')
  await page.goto('/topics/strict/write')
  await page.getByLabel('Tombstone').click()
  await button('Write').click()
  await page.getByText('A tombstone needs a key').waitFor()
  await page.getByLabel('Key').first().fill('a')
  await button('Add a header').click()
  await page.getByLabel('Value of header 1').fill('lost')
  await button('Write').click()
  await page.locator('[placeholder=Name]:invalid:focus').waitFor()
  expect(await range('strict')).toEqual([0, 0])
})

test('Enter ends a line of SQL while suggestions are open', async () => {
  await create('visits')
  await page.goto('/topics')
  await page.getByRole('link', { name: 'visits' }).waitFor()
  await page.goto('/sql')
  await replaceText(page, 'Statements', 'select * from ')
  await page.keyboard.type('visits')
  await page.getByRole('option', { name: /^visits/ }).waitFor()
  // The editor ignores keys for a moment after it has opened the list.
  await check('suggestions')
  await page.keyboard.press('Enter')
  await page.keyboard.type('limit 1')
  expect(await page.locator('.cm-line').allInnerTexts()).toEqual(['select * from visits', 'limit 1'])
})

test('a stream is dropped from the list, and keeps its topic', async () => {
  await page.goto('/sql')
  await run(`create stream "te\`mp" (n int) with (kafka_topic = 'temp', partitions = 1, format = 'json')`)
  const row = page.getByRole('row', { name: /^te`mp/ })
  await button('Drop', row).click()
  await check('drop')
  await confirm('Drop')
  await row.waitFor({ state: 'detached' })
  expect(await range('temp')).toEqual([0, 0])
})

test('a quota is set, changed and removed', async () => {
  const limits = async () => (await admin.quotas.list()).map(({ entity, values }) => [entity, values])
  const entity = { user: 'alice', 'client-id': null }
  await page.goto('/quotas')
  await button('Set quota').click()
  await dialog.getByLabel('User').fill('alice')
  await dialog.getByLabel('Client id').fill('*')
  await dialog.getByLabel('Limit').fill('5 MB/s')
  await dialog.getByText('For user alice, default client id: no quota of its own → 5 MB/s').waitFor()
  await check('quota')
  await confirm('Set quota')
  await expect.poll(limits, WAIT).toEqual([[entity, { producer_byte_rate: 5_000_000 }]])
  await button('Change').click()
  await dialog.getByLabel('Limit').fill('5,000')
  await dialog.getByText('invalid size "5,000"').waitFor()
  await dialog.getByLabel('Limit').fill('1 KiB')
  await confirm('Change')
  await expect.poll(limits, WAIT).toEqual([[entity, { producer_byte_rate: 1024 }]])
  await button('Remove').click()
  await confirm('Remove')
  await page.getByText('No quotas yet').waitFor()
  expect(await limits()).toEqual([])
})

test('a group is not deleted if it has begun to read another topic since the preview', async () => {
  await create('first', 'second')
  const commit = (topic: string) => admin.groups.commit('leaver', { topic, partition: 0, offset: 0 })
  await commit('first')
  await page.goto('/groups/leaver')
  await button('Delete').click()
  await page.getByLabel('to confirm').fill('leaver')
  await commit('second')
  await page.locator('main a[href$="/topics/second"]').first().waitFor({ state: 'attached' })
  await button('Delete', dialog).click()
  await dialog.getByText('its offsets in 2 topics').waitFor()
  expect(await admin.groups.committed('leaver')).toHaveLength(2)
  await page.getByLabel('to confirm').fill('leaver')
  await confirm('Delete')
  expect((await admin.groups.list()).map(({ groupId }) => groupId)).not.toContain('leaver')
})

test('a page drops the records and the topic that a colleague has deleted', async () => {
  await create('fleeting')
  await producer.sendBatch('fleeting', [{ value: 'older' }, { value: 'newer' }])
  await page.goto('/topics/fleeting')
  await page.getByText('older').waitFor()
  await admin.topics.deleteRecords([{ topic: 'fleeting', partition: 0, offset: 1 }])
  await page.getByText('older').waitFor({ state: 'detached' })
  expect(await page.getByText(/^newer$/).count()).toBe(1)
  await admin.topics.delete('fleeting')
  await page.getByText('does not exist').first().waitFor()
  expect(await button('Purge').count()).toBe(0)
  await check('deleted')
})
