// The playground of the documentation site in Chromium. With SCREENSHOTS=folder, it saves pictures.
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { buildPlayground } from '../../tools/site/playground.ts'
import { accessProblems, type Locator, launchBrowser } from '../console/browser.ts'

const TYPES: Readonly<Record<string, string>> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' }
const WAIT = { timeout: 90_000 }

const folder = mkdtempSync(join(tmpdir(), 'playground-'))
await buildPlayground(folder)
const server = createServer(({ url }, response) => {
  const type = TYPES[extname(url!)]
  if (type === undefined) response.writeHead(204).end()
  else response.writeHead(200, { 'content-type': type }).end(readFileSync(join(folder, url!)))
}).listen(0, '127.0.0.1')
await once(server, 'listening')
const browser = await launchBrowser()
afterAll(async () => {
  await browser.close()
  server.close()
  rmSync(folder, { recursive: true })
})
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
page.setDefaultTimeout(WAIT.timeout)
await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/index.html`)

const part = (name: string): Locator => page.getByRole('region', { name, exact: true })
const press = (name: string, button: string): Promise<void> => part(name).getByRole('button', { name: button }).click()
const events = (): Promise<string> => page.getByLabel('Events').innerText()

async function lastOrder(program: string): Promise<number> {
  const orders = (await part(`Output of the ${program}`).innerText()).matchAll(/^order (\d+)/gm)
  return Math.max(0, ...Array.from(orders, ([, number]) => Number(number)))
}

async function moreOrdersArrive(): Promise<void> {
  const before = await lastOrder('producer')
  await expect.poll(() => lastOrder('consumer'), WAIT).toBeGreaterThan(before + 15)
}

async function shoot(name: string): Promise<void> {
  const into = process.env['SCREENSHOTS']
  if (into !== undefined) await page.screenshot({ path: join(into, `playground-${name}.png`) })
}

async function run(title: string, code: string): Promise<void> {
  await page.getByLabel(`JavaScript of the ${title.toLowerCase()}`).fill(code)
  await press(title, 'Run')
}

test('each broker is killed, then two at once, and no order is lost or written twice', async () => {
  await moreOrdersArrive()
  for (const id of [1, 2, 3]) {
    await press(`Broker ${id}`, 'Kill')
    await moreOrdersArrive()
    expect(await part(`Broker ${id}`).innerText()).not.toContain('leader')
    await shoot(`killed-${id}`)
    if (id === 1) expect(await accessProblems(page, 'playground')).toEqual([])
    await press(`Broker ${id}`, 'Restart')
    await expect.poll(() => part(`Broker ${id}`).innerText(), WAIT).not.toMatch(/out of sync|starting|dead/)
  }
  expect(await events()).toContain('is the new leader of orders-')
  for (const id of [1, 2]) await press(`Broker ${id}`, 'Kill')
  await page.getByText('Writes need two of the three brokers').waitFor()
  await press('Broker 1', 'Restart')
  await moreOrdersArrive()
  await press('Producer', 'Stop')
  const ends = async (): Promise<number[]> => {
    const [, count] = /(\d+) received\s*$/.exec(await part('Output of the consumer').innerText()) ?? []
    return [Number(count) - (await lastOrder('consumer')), Math.max(0, (await lastOrder('producer')) - Number(count))]
  }
  await expect.poll(ends, WAIT).toEqual([0, 0])
  expect(await events()).not.toContain('Not handled')
})

test("the reader's code runs, and its errors are shown", async () => {
  const head = "import { Kafka } from 'ottla/client'\nconst kafka = new Kafka({ brokers: ['broker-3:9092'] })\n"
  await run('Producer', `${head}await kafka.producer().send('orders', { key: 'Zoë', value: 'ü' })`)
  await page.getByText('order ü of Zoë').waitFor()
  await run(
    'Producer',
    `${head}await kafka.producer({ compression: 'gzip' }).send('orders', { value: 'a'.repeat(999) })`,
  )
  await part('Output of the producer')
    .getByText(/is not available in the playground/)
    .first()
    .waitFor()
  await run('Producer', 'const = 1')
  await page.getByText(/^SyntaxError/).waitFor()
  await run('Producer', 'for (;;);')
  await page.getByText('The cluster does not respond').waitFor()
  await page.getByRole('button', { name: 'Reset' }).click()
  await page.getByText('The topic orders has 3 partitions').waitFor()
})
