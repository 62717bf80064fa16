import { X509Certificate } from 'node:crypto'
import { appendFileSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseProperties } from '@ottla/base'
import { BrokerConfig } from '@ottla/metadata'
import { afterEach, expect, it } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run } from '../commands.test-support.ts'
import { CertificateAuthority } from './certificates.ts'
import { planNodes, serverProperties } from './node-plan.ts'

afterEach(removeScratch)

it('makes certificates for names and addresses, signed by the authority', () => {
  const authority = new CertificateAuthority('test', new Date())
  const ca = new X509Certificate(authority.identity.certificate)
  const node = new X509Certificate(authority.issueNode('node', ['a.example.com', '10.0.0.1', 'fe80::1:2']).certificate)
  expect(ca.ca && ca.verify(ca.publicKey)).toBe(true)
  expect(!node.ca && node.checkIssued(ca) && node.verify(ca.publicKey)).toBe(true)
  expect(node.checkHost('a.example.com')).toBe('a.example.com')
  expect(node.checkHost('b.example.com')).toBeUndefined()
  for (const address of ['10.0.0.1', 'fe80::1:2']) expect(node.checkIP(address)).toBe(address)
})

it('gives more than two nodes three controllers, and two nodes one', () => {
  const controllersOf = (...hosts: string[]): number[] => {
    const nodes = planNodes(hosts)
    return nodes.map((node) => {
      const config = new BrokerConfig(parseProperties(serverProperties(node, nodes, 'admin')))
      expect(config.isBroker).toBe(true)
      expect(config.isController).toBe(node.isController)
      return config.quorumBootstrapServers.length
    })
  }
  expect(controllersOf('a', 'b')).toEqual([1, 1])
  expect(controllersOf('a', 'b', 'c', '[::1]:19092')).toEqual([3, 3, 3, 3])
})

it("keeps an identity provider's accounts from impersonating the generated super users", () => {
  const nodes = planNodes(['a'])
  const properties = parseProperties(serverProperties(nodes[0]!, nodes, 'admin'))
  expect(properties.get('ottla.oauthbearer.deny.local.users')).toBe('true')
})

it.each([
  [['localhost'], 'CLIENTS://localhost:9092,NODES://localhost:9094,CONTROLLER://localhost:9093'],
  [['[::1]:1000', '[::1]:2000'], 'CLIENTS://[::1]:1000,NODES://[::1]:1002,CONTROLLER://[::1]:1001'],
  [['localhost,10.0.0.1'], 'CLIENTS://:9092,NODES://localhost:9094,CONTROLLER://localhost:9093'],
  [['a', 'b'], 'CLIENTS://:9092,NODES://:9094,CONTROLLER://:9093'],
])('S1: listens for other machines only if they can use a name of %j', (hosts, listeners) => {
  const nodes = planNodes(hosts)
  expect(parseProperties(serverProperties(nodes[0]!, nodes, 'admin')).get('listeners')).toBe(listeners)
})

it.each([
  [
    ['a', 'b', 'a:19092'],
    [8080, 8080, 8180],
  ],
  [
    ['localhost:1000', '127.0.0.1:2000', 'localhost:3000'],
    [8080, 8180, 8280],
  ],
  [
    ['a:8079', 'a:9092'],
    [8180, 8280],
  ],
])('gives the nodes %j on one machine different HTTP ports', (hosts, ports) => {
  const nodes = planNodes(hosts)
  const found = nodes.map((node) => parseProperties(serverProperties(node, nodes, 'admin')).get('ottla.http.address'))
  expect(found).toEqual(ports.map((port) => `127.0.0.1:${port}`))
})

it('S6: keeps secrets for the owner, and overwrites nothing', async () => {
  const dir = join(scratchDir(), 'secure')
  await output('secure', 'init', '--dir', dir)
  for (const secret of ['ca.key', 'node.pem', 'client.properties']) {
    if (process.platform !== 'win32') expect(statSync(join(dir, secret)).mode & 0o077, secret).toBe(0)
  }
  expect(readFileSync(join(dir, '.gitignore'), 'utf8')).toBe('*\n')
  const before = readFileSync(join(dir, 'ca.pem'), 'utf8')
  const again = await run('secure', 'init', '--dir', dir)
  expect(again).toMatchObject({ code: 5, err: expect.stringContaining('already exists') as string })
  expect(readFileSync(join(dir, 'ca.pem'), 'utf8')).toBe(before)
})

it.each([
  [['a b'], 'invalid host "a b"'],
  [['a:65534'], 'invalid host'],
  [['a', 'a:9094'], 'two nodes have overlapping ports'],
  [['--user', 'a;b'], 'use letters'],
])('rejects %j', async (args, text) => {
  const { code, err } = await run('secure', 'init', '--dir', join(scratchDir(), 'new'), ...args)
  expect(code).toBe(2)
  expect(err).toContain(text)
})

it('adds a broker with the settings of an existing node, but not with its identity', async () => {
  const dir = join(scratchDir(), 'secure')
  await output('secure', 'init', 'a', 'b', 'c', '--dir', dir)
  appendFileSync(join(dir, 'node-1', 'server.properties'), 'broker.rack=west\nlog.retention.hours=-1\nlog.dirs=a,b\n')
  const add = (line: string) => run('secure', 'add-node', '--dir', dir, ...line.split(' '))
  expect((await add('d --id 3')).err).toContain('node 3 already exists')
  expect((await add('c --id 4')).err).toContain('overlapping ports')
  expect((await add('d --id 4')).err).toContain('needs --rack')
  expect((await add('d --id 4 --rack east')).out).toContain('log.dirs=a,b')
  const properties = parseProperties(readFileSync(join(dir, 'node-4', 'server.properties'), 'utf8'))
  expect(Object.fromEntries(properties)).toMatchObject({
    'process.roles': 'broker',
    'advertised.listeners': 'CLIENTS://d:9092,NODES://d:9094',
    'broker.rack': 'east',
    'log.retention.hours': '-1',
  })
})

it('refuses to add a remote broker to a controller that listens on loopback', async () => {
  const dir = join(scratchDir(), 'secure')
  await output('secure', 'init', 'a', '--dir', dir)
  expect((await run('secure', 'add-node', 'b', '--id', '2', '--dir', dir)).err).toContain('could not reach')
})
