/**
 * Follows docs/operate/production.md in a shell, changing only its ports.
 *
 * @module-tag heavy
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka, readClientProperties } from '@ottla/client'
import { freePort } from '@ottla/io-node/test-support'
import { codeBlocks, readManual } from '@ottla/testing/test-support'
import { afterAll, expect, it, onTestFailed } from 'vitest'
import { MAIN, removeScratch, scratchDir } from './child.test-support.ts'

const PAGE = 'operate/production.md'
const WAIT = { timeout: 90_000, interval: 200 }
const NODE_PORTS = ['8080', '8180', '8280']
const SERVICE_PORTS = ['8081', '8082', '8083', '8088']

const dir = scratchDir()
const ports = new Map<string, number>()
// A node also uses the next two ports.
for (const port of ['19092', '29092', '39092']) ports.set(port, await freePort(3))
for (const port of [...NODE_PORTS, ...SERVICE_PORTS]) ports.set(port, await freePort())
const localize = (text: string): string =>
  text.replaceAll(/(?<=:|--port )\d+\b/g, (port) => String(ports.get(port) ?? port))
const exported = localize(
  readManual(PAGE)
    .match(/^export .*/gm)!
    .join('\n'),
)
const processGroups: number[] = []

afterAll(() => {
  for (const group of processGroups) {
    try {
      process.kill(-group, 'SIGKILL')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
  removeScratch()
})

/** Resolves when the script ends. Its background jobs keep running in its process group. */
async function shell(script: string): Promise<{ readonly code: unknown; readonly output: string }> {
  const npx = `npx() { shift; "${process.execPath}" "${MAIN}" "$@"; }`
  const child = spawn('bash', ['-ec', [npx, exported, 'exec > output 2>&1', localize(script)].join('\n')], {
    cwd: dir,
    env: { PATH: process.env['PATH'], HOME: dir },
    stdio: 'ignore',
    detached: true,
  })
  processGroups.push(child.pid!)
  const [code] = (await once(child, 'exit')) as [unknown]
  return { code, output: readFileSync(join(dir, 'output'), 'utf8') }
}

async function succeeds(script: string): Promise<string> {
  const { code, output } = await shell(script)
  expect(code, `${script}\n${output}`).toBe(0)
  return output
}

/** Saves the files of a section, runs its commands, and resolves to their output. */
async function follow(heading: string): Promise<string> {
  const section = readManual(PAGE, heading)
  for (const [, name, text] of section.matchAll(/Save this as `(.*?)`:\n\n```yaml\n(.*?)```/gs)) {
    writeFileSync(join(dir, name!), text!)
  }
  return await succeeds(codeBlocks(section, 'sh').join(''))
}

async function statusOf(port: string, path: string, user?: string): Promise<number> {
  const password = user && readFileSync(join(dir, 'secure', `${user}.password`), 'utf8').trim()
  const headers: Record<string, string> = user ? { authorization: `Basic ${btoa(`${user}:${password}`)}` } : {}
  const response = await fetch(`http://127.0.0.1:${ports.get(port)}${path}`, { headers })
  await response.body?.cancel()
  return response.status
}

async function untilReady(httpPorts: readonly string[]): Promise<void> {
  for (const port of httpPorts) await expect.poll(() => statusOf(port, '/readyz'), WAIT).toBe(200)
}

async function startCluster(): Promise<void> {
  const [start, check] = codeBlocks(readManual(PAGE, 'Start a secure cluster'), 'sh')
  const [init, ...rest] = start!.split('\n')
  await succeeds(init!)
  for (const file of globSync(join(dir, 'secure/node-*/server.properties'))) {
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^ottla.http.address=.*/m, localize))
  }
  await succeeds(rest.join('\n'))
  await untilReady(NODE_PORTS)
  await expect.poll(() => shell(check!), WAIT).toMatchObject({ code: 0 })
}

async function expectOthersRefused(): Promise<void> {
  const paths = { 8080: '/api/topics', 8081: '/subjects', 8082: '/topics', 8083: '/connectors' }
  for (const [port, path] of Object.entries(paths)) expect(await statusOf(port, path), path).toBe(401)
  const statement = await shell(`curl --fail $OTTLA_SQL/ksql -d '{"ksql": "show queries;"}'`)
  expect(statement.output).toContain('returned error: 401')
  expect(await statusOf('8080', '/metrics')).toBe(401)
  expect(await statusOf('8080', '/metrics', 'shop')).toBe(403)
  expect(await statusOf('8083', '/connectors', 'shop')).toBe(403)

  const options = await readClientProperties(join(dir, 'secure/shop.properties'))
  await using shop = new Kafka({ ...options, logger: 'error' })
  await shop.admin().topics.describe('orders')
  await expect(shop.admin().topics.delete('orders')).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
  const tls = '-X security.protocol=SSL -X ssl.ca.location=secure/ca.pem'
  const anonymous = await shell(`npx ottla topic ls -b localhost:19092 ${tls}`)
  expect(anonymous).toMatchObject({ output: expect.stringContaining('SASL') as string })
  expect(anonymous.code).not.toBe(0)
}

it('the production guide leads to a secured cluster with its services', { timeout: 600_000 }, async () => {
  onTestFailed(() => {
    const logs = globSync(join(dir, 'secure/**/{node,registry,gateway,connect,sql}.log'))
    for (const file of logs) console.log(file, readFileSync(file, 'utf8').slice(-1500))
  })
  await startCluster()
  // Repeating the step must keep the saved passwords.
  for (let run = 0; run < 2; run++) await follow('Create a user for each application and service')
  await follow('Start the services')
  await untilReady(SERVICE_PORTS)
  expect(await follow('Create topics and grant least privilege')).toContain('{"item":"book"}')

  const responses = await follow('Call the services')
  expect(responses).toContain('"subject":"orders-value"')
  for (const item of ['book', 'lamp']) expect(responses).toMatch(new RegExp(`{"item":"${item}"}`, 'i'))
  expect(await succeeds('npx ottla consume books -c 1 --config secure/client.properties')).toMatch(/"item":"book"/i)
  expect(await statusOf('8080', '/api/topics', 'shop')).toBe(200)

  expect(await follow('Monitor and back up')).toContain('kafka_server_brokertopicmetrics_bytesin_total')
  await expectOthersRefused()
})
