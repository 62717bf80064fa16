// Follows docs/integrate/logs.md with Debian's rsyslog and syslog-ng, on a secured broker that is killed on the way.
// The files of the guide are included by a main configuration that reads a TCP port instead of the system's log.
import { once } from 'node:events'
import { appendFileSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { codeBlocks, readManual } from '@ottla/testing/test-support'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { logShippersRoot } from '../harness/cache.ts'
import { type Child, commandOutput, killChild, sleep, startChild, until } from '../harness/process.ts'
import { OTTLA_COMMAND, ottlaChild, runOttla } from '../harness/targets/ottla.ts'

const TIMEOUT_MS = 90_000
const OUTAGE_MS = 5000
/** More lines than syslog-ng holds in memory, so that its disk buffer is needed. */
const OUTAGE_LINES = 15_000
/** rsyslog makes the time of a message the timestamp of its record, so it must be recent. */
const TIME = new Date().toISOString().slice(0, 19)
const LINES = OUTAGE_LINES + 2000

const blocks = (heading: string, language: string): string[] =>
  codeBlocks(readManual('integrate/logs.md', heading), language)
const unpacked = (pattern: string): string[] => globSync(join(logShippersRoot, pattern))
const env = { LD_LIBRARY_PATH: unpacked('{lib/*-linux-gnu,usr/lib/*-linux-gnu,usr/lib/syslog-ng}').join(':') }

/** Starts a shipper that listens on `port`. `settings` are librdkafka's, as `NAME=VALUE`. */
type Shipper = (dir: string, port: number, broker: string, settings: readonly string[]) => Child

const rsyslog: Shipper = (dir, port, broker, settings) => {
  const guide = blocks('Send logs with rsyslog', 'text')[0]!
    .replace('localhost:9092', broker)
    .replace('confParam=[', `$&${settings.map((setting) => `"${setting}", `).join('')}`)
  const input = `module(load="imptcp")\ninput(type="imptcp" address="127.0.0.1" port="${port}")`
  // By default, rsyslog would send its own messages to the system's log.
  const options = `global(workDirectory="${dir}" processInternalMessages="on")`
  writeFileSync(join(dir, 'main.conf'), `${options}\n${input}\n${guide}`)
  const args = ['-n', '-f', `${dir}/main.conf`, '-i', 'NONE', '-M', unpacked('usr/lib/*/rsyslog')[0]!]
  return startChild(join(logShippersRoot, 'usr/sbin/rsyslogd'), args, env, dir)
}

const syslogNg: Shipper = (dir, port, broker, settings) => {
  const guide = blocks('Send logs with syslog-ng', 'text')[0]!
    .replace('localhost:9092', broker)
    .replace('config(', `$&${settings.map((setting) => `"${setting.replace('=', '" => "')}" `).join('')}`)
  const input = `source s_src { network(ip("127.0.0.1") port(${port}) keep-hostname(yes)); };`
  writeFileSync(join(dir, 'main.conf'), `@version: 3.38\noptions { use-dns(no); };\n${input}\n${guide}`)
  const files = ['cfgfile=main.conf', 'persist-file=persist', 'pidfile=pid', 'control=control']
  const args = [
    '--foreground',
    '--stderr',
    '--no-caps',
    `--module-path=${unpacked('usr/lib/syslog-ng/[0-9]*')[0]}`,
    ...files.map((option) => `--${option.replace('=', `=${dir}/`)}`),
  ]
  return startChild(join(logShippersRoot, 'usr/sbin/syslog-ng'), args, env, dir)
}

/** Every tenth line is an error. The lines have quotation marks, a backslash, and a byte that is not UTF-8. */
function logLines(from: number, to: number): Buffer {
  const lines = Array.from({ length: to - from }, (_, index) => {
    const [priority, text] = (from + index) % 10 === 0 ? [11, 'Failed password'] : [14, 'Accepted key']
    return `<${priority}>${TIME}+00:00 web-1 sshd[7]: #${from + index} ${text} for "a\\b" Jos\xe9\n`
  })
  return Buffer.from(lines.join(''), 'latin1')
}

function tryConnect(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(socket)).on('error', () => resolve(undefined))
  })
}

const numbersIn = (records: string): Set<string> => new Set(records.match(/#\d+/g))

test.each([
  ['rsyslog', rsyslog],
  ['syslog-ng', syslogNg],
])('%s delivers every line, although the broker is killed', async (_name, startShipper) => {
  const dir = mkdtempSync(join(tmpdir(), 'interop-log-shippers-'))
  const children: Child[] = []
  onTestFinished(async () => {
    await Promise.all(children.map(killChild))
    rmSync(dir, { recursive: true, force: true })
  })
  const secure = join(dir, 'secure')
  const address = `localhost:${await freePort(3)}`
  const [brokerSettings, clientSettings] = blocks('Authenticate rsyslog and syslog-ng', 'properties')
  await runOttla(['secure', 'init', address, '--dir', secure])
  appendFileSync(join(secure, 'server.properties'), `${brokerSettings}ottla.http.address=127.0.0.1:0\n`)

  // SQL refuses to run if a named registry is down, so this one reports that it has no subjects.
  const empty = createServer((_, response) => response.writeHead(404).end()).listen(0, '127.0.0.1')
  onTestFinished(() => empty.close().closeAllConnections())
  await once(empty, 'listening')
  const noRegistry = `http://127.0.0.1:${(empty.address() as AddressInfo).port}`
  const output = (): string => children.map((child) => child.output()).join('\n')
  const run = (command: string): Promise<string> => {
    const options = `--config ${secure}/client.properties${command.includes(' sql ') ? ' --no-server' : ''}`
    const line = `${command.trim().replace('npx ottla', OTTLA_COMMAND.join(' '))} ${options}`
    // Keeps the commands away from a registry on the default port.
    return commandOutput('sh', ['-c', line], { env: { OTTLA_REGISTRY: noRegistry } })
  }
  const startBroker = async (): Promise<Child> => {
    const child = ottlaChild(['start', '-c', 'server.properties'], secure)
    children.push(child)
    await until('the broker', TIMEOUT_MS, () => run('npx ottla topic ls').catch(() => undefined), output)
    return child
  }
  const stored = (): Promise<string> => run('npx ottla consume logs --exit')
  const awaitLines = (count: number): Promise<true> =>
    until(`${count} lines`, TIMEOUT_MS, async () => numbersIn(await stored()).size >= count || undefined, output)

  const broker = await startBroker()
  await run(blocks('Log aggregation', 'sh')[0]!)
  await run(blocks('Authenticate rsyslog and syslog-ng', 'sh')[0]!)
  const settings = clientSettings!.replace('/etc/ottla', secure).trim().split('\n')
  const port = await freePort()
  children.push(startShipper(dir, port, address, settings))
  const input = await until('the shipper', TIMEOUT_MS, () => tryConnect(port), output)
  onTestFinished(() => void input.destroy())
  input.write(logLines(0, 1000))
  await awaitLines(1000)

  await killChild(broker)
  input.write(logLines(1000, 1000 + OUTAGE_LINES))
  await sleep(OUTAGE_MS)
  await startBroker()
  input.write(logLines(1000 + OUTAGE_LINES, LINES))
  await awaitLines(LINES)

  const records = (await stored()).split('\n')
  expect(numbersIn(records.join()).size).toBe(LINES)
  expect(JSON.parse(records.find((record) => record.includes('#0 '))!)).toEqual({
    time: expect.stringContaining(TIME) as unknown,
    host: 'web-1',
    program: 'sshd',
    level: 'err',
    message: expect.stringContaining('#0 Failed password for "a\\b" Jos') as unknown,
  })
  const [search, count] = blocks('Search and count log messages', 'sh')[0]!.split('\n')
  const errors = await run(search!)
  expect(numbersIn(errors).size).toBe(LINES / 10)
  // Duplicates are allowed, and rsyslog's own errors form another group.
  expect((await run(count!)).split('\n')).toContain(`{"host":"web-1","errors":${errors.match(/#\d+/g)!.length}}`)
})
