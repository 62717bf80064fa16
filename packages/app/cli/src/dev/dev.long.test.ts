/** `ottla dev` as a child process. */
import { appendFileSync, existsSync, globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PeerConnection } from '@ottla/net'
import {
  createMetadataRequest,
  MetadataRequestType,
  type MetadataResponse,
  MetadataResponseType,
} from '@ottla/protocol'
import { NodeClock, NodeNetwork } from '@ottla/server'
import { afterEach, describe, expect, it } from 'vitest'
import { failureOf, Ottla, ottla, portOf, removeScratch, scratchDir, takenPort } from '../child.test-support.ts'
import { output } from '../commands.test-support.ts'

afterEach(removeScratch)

const ANY_PORTS = ['--kafka-port', '0', '--http-port', '0']

async function metadataOf(kafka: string): Promise<MetadataResponse> {
  const peer = await PeerConnection.connect({
    network: new NodeNetwork(),
    address: { host: '127.0.0.1', port: portOf(kafka) },
    clock: new NodeClock(),
    clientId: 'a client',
  })
  try {
    return await peer.request(MetadataRequestType, MetadataResponseType, 12, createMetadataRequest({ topics: null }))
  } finally {
    peer.close()
  }
}

describe('ottla dev', () => {
  it('logs the changes that a user makes in the console', async () => {
    const node = new Ottla(['dev', ...ANY_PORTS, '--memory', '--json', '--topic', 'orders:1'])
    const { http } = await node.json()
    const body = JSON.stringify({ offsets: [{ topic: 'orders', partition: 0, offset: '0' }] })
    const headers = { 'content-type': 'application/json' }
    expect((await fetch(`${http}/api/groups/billing/offsets`, { method: 'POST', headers, body })).status).toBe(200)
    node.child.kill('SIGTERM')
    expect((await node.ended).err).toMatch(/INFO +console: .* group=billing/)
  })

  it('keeps the state of SQL queries in its data directory, and serves their metrics', async () => {
    const data = scratchDir()
    const node = new Ottla(['dev', ...ANY_PORTS, '--data', data, '--json', '--topic', 'orders:1'])
    const { kafka, sql } = await node.json()
    await output('sql', '-e', '-b', kafka, '--server', sql, 'create table n as select count(*) from orders; pause all')
    await expect.poll(() => globSync('sql/**/data.mdb', { cwd: data }), { timeout: 20_000 }).toHaveLength(1)
    expect(await (await fetch(`${sql}/metrics`)).text()).toContain('state="PAUSED"} 1')
    node.child.kill('SIGTERM')
    expect(await node.ended).toMatchObject({ code: 0 })
  }, 60_000)

  it('applies the project file of its folder before it is ready', async () => {
    const cwd = scratchDir()
    writeFileSync(join(cwd, 'ottla.yaml'), 'topics:\n  orders: { partitions: 2, replicationFactor: 3 }\n')
    const node = new Ottla(['dev', ...ANY_PORTS, '--memory', '--json'], { cwd })
    const { kafka } = await node.json()
    expect(await output('topic', 'ls', '-b', kafka)).toMatch(/orders +2 +1/)
    node.child.kill('SIGTERM')
    expect((await node.ended).err).toContain('applied ottla.yaml: 1 change')
  })

  it('prints one line of JSON, serves clients, and keeps its data after SIGTERM', async () => {
    const data = scratchDir()
    const args = ['dev', ...ANY_PORTS, '--data', data, '--json']
    const first = new Ottla([...args, '--topic', 'orders:6', '--topic', 'plain'])
    const banner = await first.json()
    expect(Object.keys(banner)).toEqual([
      'kafka',
      'http',
      'registry',
      'gateway',
      'connect',
      'sql',
      'data',
      'clusterId',
      'readyMs',
    ])
    expect(banner).toMatchObject({ data, kafka: expect.stringMatching(/^127\.0\.0\.1:\d+$/) as string })
    const { topics, clusterId } = await metadataOf(banner.kafka)
    expect(clusterId).toBe(banner.clusterId)
    expect(topics.map(({ name, partitions }) => `${name}:${partitions.length}`)).toEqual(['orders:6', 'plain:1'])
    expect(await (await fetch(`${banner.http}/readyz`)).text()).toBe('ready\n')
    expect(await (await fetch(`${banner.http}/metrics`)).text()).toContain(
      'kafka_server_replicamanager_partitioncount 7',
    )
    expect(await (await fetch(banner.http)).text()).toContain('<title>Ottla</title>')
    const { clients } = (await (await fetch(`${banner.http}/api/clients`)).json()) as { clients: { id: string }[] }
    expect(clients.map(({ id }) => id)).toContain('ottla-console')
    first.child.kill('SIGTERM')
    const ended = await first.ended
    expect(ended).toMatchObject({ code: 0, err: '' })
    expect(ended.out.split('\n')).toHaveLength(2)
    expect(existsSync(join(data, 'kafka', '.kafka_cleanshutdown'))).toBe(true)
    // The user has chosen this directory, so it gets no .gitignore.
    expect(readdirSync(data)).toEqual(['kafka'])

    const second = new Ottla([...args, '--topic', 'orders:6'])
    const again = await second.json()
    expect(again.clusterId).toBe(banner.clusterId)
    expect((await metadataOf(again.kafka)).topics.map(({ name }) => name)).toEqual(['orders', 'plain'])
    second.child.kill('SIGINT')
    expect((await second.ended).code).toBe(0)
  })

  it('resumes connectors after a restart without waiting for a request', async () => {
    const dir = scratchDir()
    const [from, to] = [join(dir, 'from.txt'), join(dir, 'to.txt')]
    writeFileSync(from, 'one\n')
    const args = ['dev', ...ANY_PORTS, '--data', join(dir, 'data'), '--json']
    const linesOf = (): string => (existsSync(to) ? readFileSync(to, 'utf8') : '')
    const first = new Ottla(args)
    const { connect } = await first.json()
    for (const [name, config] of Object.entries({
      in: { 'connector.class': 'FileStreamSource', file: from, topic: 'lines' },
      out: { 'connector.class': 'FileStreamSink', file: to, topics: 'lines' },
    })) {
      const headers = { 'content-type': 'application/json' }
      const body = JSON.stringify(config)
      const { status } = await fetch(`${connect}/connectors/${name}/config`, { method: 'PUT', headers, body })
      expect(status).toBe(201)
    }
    await expect.poll(linesOf, { timeout: 30_000 }).toBe('one\n')
    first.child.kill('SIGTERM')
    expect(await first.ended).toMatchObject({ code: 0, err: '' })
    appendFileSync(from, 'two\n')
    const second = new Ottla(args)
    // A sink may write a line again after a restart.
    await expect.poll(linesOf, { timeout: 30_000 }).toMatch(/two\n$/)
    second.child.kill('SIGTERM')
    expect(await second.ended).toMatchObject({ code: 0, err: '' })
  })

  it('prints a banner and its activity, without colours if there is no terminal', async () => {
    const cwd = scratchDir()
    const running = new Ottla(['dev', ...ANY_PORTS], { cwd })
    const banner = await running.says('Ctrl-C')
    expect(banner).toMatch(
      /ottla \d+\.\d+\.\d+ {3}ready in \d+ ms {3}data in \.ottla \(in memory: ottla dev --memory\)/,
    )
    expect(banner).not.toContain('\u001b')
    expect(readFileSync(join(cwd, '.ottla', '.gitignore'), 'utf8')).toBe('*\n')
    const kafka = /Kafka\s+(\S+)/.exec(banner)![1]!
    await metadataOf(kafka)
    expect(await running.says('connected\n')).toMatch(/ \d\d:\d\d:\d\d client "a client" connected\n$/)
    running.child.kill('SIGTERM')
    expect(await running.ended).toMatchObject({ code: 0, err: '' })
  })

  it('writes nothing to disk with --memory', async () => {
    const cwd = scratchDir()
    const running = new Ottla(['dev', ...ANY_PORTS, '--memory', '--json'], { cwd })
    expect((await running.json()).data).toBe(null)
    running.child.kill('SIGTERM')
    expect((await running.ended).code).toBe(0)
    expect(readdirSync(cwd)).toEqual([])
  })

  it('stops after the process in OTTLA_STOP_WITH_PARENT has ended', async () => {
    const parent = new Ottla(['debug', 'message'])
    const env = { OTTLA_STOP_WITH_PARENT: String(parent.child.pid) }
    const running = new Ottla(['dev', ...ANY_PORTS, '--memory', '--json'], { env })
    await running.json()
    parent.child.stdin!.end()
    expect((await running.ended).code).toBe(0)
  })

  it('a busy Kafka port: one line with a command that works, and nothing changed', async () => {
    const { port, server } = await takenPort()
    const cwd = scratchDir()
    const ended = await ottla(['dev', '--kafka-port', `${port}`, '--http-port', '0'], { cwd })
    const other = port < 50_000 ? port + 10_000 : port - 10_000
    expect(ended).toEqual({
      code: 1,
      out: '',
      err: `ottla: listener PLAINTEXT: port ${port} on 127.0.0.1 is in use by another process. Stop that process, or start a second node: ottla dev --kafka-port ${other} --data .ottla/${other}\n`,
    })
    expect(readdirSync(cwd)).toEqual([])
    server.close()
  })

  it('a busy HTTP port: the HTTP server moves, and the broker serves', async () => {
    const { port, server } = await takenPort()
    const args = ['dev', '--kafka-port', '0', '--http-port', `${port}`, '--memory', '--json']
    const running = new Ottla(args)
    const { kafka, http } = await running.json()
    expect(portOf(http)).toBeGreaterThanOrEqual(8090)
    expect(await (await fetch(`${http}/readyz`)).text()).toBe('ready\n')
    await metadataOf(kafka)
    running.child.kill('SIGTERM')
    const { code, err } = await running.ended
    expect(code).toBe(0)
    expect(err).toContain(`port ${port} is in use, so the HTTP server uses port ${portOf(http)}\n`)
    server.close()
  })

  it('a directory that another process uses: one line with a command that works', async () => {
    const data = scratchDir()
    const args = ['dev', ...ANY_PORTS, '--data', data, '--json']
    const running = new Ottla(args)
    await running.json()
    const ended = await ottla(args)
    expect(ended).toMatchObject({ code: 1, out: '' })
    expect(ended.err).toContain(
      `ottla: ${data}/kafka is locked: another process, Ottla or Apache Kafka, is using this directory`,
    )
    expect(ended.err).toContain('start a second node: ottla dev --kafka-port 0 --data .ottla/0\n')
    running.child.kill('SIGTERM')
    expect((await running.ended).code).toBe(0)
  })

  it('rejects invalid options', async () => {
    for (const [args, text] of [
      [['dev', '--kafka-port', 'many'], 'The port must be a number from 0 to 65535.'],
      [['dev', '--memory', '--data', 'x'], "option '--data <dir>' cannot be used with option '--memory'"],
      [['dev', '--durability', 'maybe'], 'Allowed choices are fsync, interval, os.'],
      [['dev', '--memory', '--topic', 'a:b:c'], '--topic a:b:c: expected name:partitions'],
      [['dev', '--memory', ...ANY_PORTS, '--topic', 'no good'], 'topic no good: '],
      [['nonsense'], "unknown command 'nonsense'"],
    ] as const) {
      expect(await failureOf(args), args.join(' ')).toContain(text)
    }
    expect((await ottla(['nonsense'])).code).toBe(2)
  })
})
