/** Tests starts that must fail. They must give advice in one line, and change nothing. */
import { NetworkError } from '@ottla/base'
import { BrokerConfig } from '@ottla/metadata'
import { describe, expect, it } from 'vitest'
import { devProperties } from '../config/dev-properties.ts'
import { checkSupported } from '../config/settings.ts'
import { ListenError } from '../listeners/bound-port.ts'
import { SimMachine } from '../node.test-support.ts'

function snapshotOf(machine: SimMachine): Map<string, string> {
  return new Map(
    machine.disk
      .paths()
      .filter((path) => !path.endsWith('/.lock'))
      .map((path) => [path, machine.disk.peek(path)!.toString('base64')]),
  )
}

async function stopped(seed: number): Promise<SimMachine> {
  const machine = new SimMachine(seed)
  const node = await machine.clock.drive(machine.start())
  await machine.clock.drive(node.stop())
  return machine
}

describe('a failed startup changes nothing', () => {
  it('a busy port, before anything is formatted', async () => {
    const machine = new SimMachine(1)
    await machine.host.listen({ host: '', port: 9092 }, () => {})
    await expect(machine.clock.drive(machine.start())).rejects.toThrow(
      'listener PLAINTEXT: port 9092 on 127.0.0.1 is in use by another process',
    )
    expect(machine.disk.paths()).toEqual([])
  })

  it('a busy port on all addresses', () => {
    const busy = new NetworkError('busy', 'EADDRINUSE')
    const { message } = new ListenError('CLIENTS', { host: '', port: 9092 }, busy)
    expect(message).toBe('listener CLIENTS: port 9092 is in use by another process')
  })

  it('a directory of another node or another cluster', async () => {
    const machine = await stopped(2)
    const before = snapshotOf(machine)
    await expect(machine.clock.drive(machine.start({ 'node.id': '7' }))).rejects.toThrow(
      '/kafka belongs to node 1, but node.id is 7',
    )
    expect(snapshotOf(machine)).toEqual(before)
    const other = await stopped(3)
    await machine.clock.drive(machine.disk.makeDir('/other'))
    const file = await machine.clock.drive(machine.disk.open('/other/meta.properties', 'create'))
    await machine.clock.drive(file.write([other.disk.peek('/kafka/meta.properties')!], 0))
    await machine.clock.drive(file.close())
    const both = snapshotOf(machine)
    await expect(machine.clock.drive(machine.start({ 'log.dirs': '/kafka,/other' }))).rejects.toThrow(
      /^\/other belongs to cluster \S+, but \/kafka belongs to cluster \S+$/,
    )
    expect(snapshotOf(machine)).toEqual(both)
    // The port is free again.
    const node = await machine.clock.drive(machine.start())
    await machine.clock.drive(node.stop())
  })

  it('a new directory of a node that has other controllers, without advice that makes a second cluster', async () => {
    const machine = await stopped(9)
    const dirs = { 'log.dirs': '/new,/kafka' }
    const others = { 'controller.quorum.bootstrap.servers': 'node-2:9093,node-3:9093' }
    await expect(machine.clock.drive(machine.start({ ...dirs, ...others }))).rejects.toThrow(
      '--ignore-formatted --no-initial-controllers -t',
    )
    await expect(machine.clock.drive(machine.start(dirs))).rejects.toThrow('--ignore-formatted --standalone -t')
  })

  it('a locked directory', async () => {
    const machine = await stopped(4)
    const before = snapshotOf(machine)
    const lock = await machine.clock.drive(machine.disk.lock('/kafka/.lock'))
    await expect(machine.clock.drive(machine.start())).rejects.toThrow('ELOCKED')
    expect(snapshotOf(machine)).toEqual(before)
    await machine.clock.drive(lock.release())
  })

  it('a directory that is missing next to a formatted one, like an unmounted disk', async () => {
    const machine = await stopped(5)
    const before = snapshotOf(machine)
    await expect(machine.clock.drive(machine.start({ 'log.dirs': '/kafka,/mnt/data' }))).rejects.toThrow(
      '/mnt/data is not formatted: if a disk belongs there, mount it',
    )
    expect(snapshotOf(machine)).toEqual(before)
  })

  it('a directory with other files', async () => {
    const machine = new SimMachine(6)
    await machine.clock.drive(machine.disk.makeDir('/kafka'))
    const file = await machine.clock.drive(machine.disk.open('/kafka/holiday.jpg', 'create'))
    await machine.clock.drive(file.close())
    await expect(machine.clock.drive(machine.start())).rejects.toThrow('/kafka has files but no meta.properties')
    expect(machine.disk.paths()).toEqual(['/kafka/holiday.jpg'])
  })

  it('unformatted directories without formatIfEmpty', async () => {
    const machine = new SimMachine(7)
    await expect(machine.clock.drive(machine.start({}, { formatIfEmpty: false }))).rejects.toThrow('is not formatted')
    expect(machine.disk.paths()).toEqual([])
  })

  it('an interrupted format is repeated', async () => {
    const machine = new SimMachine(8)
    const starting = machine.start()
    starting.catch(() => {})
    while (machine.disk.peek('/kafka/bootstrap.checkpoint') === null) await machine.clock.step()
    machine.kill()
    expect(machine.disk.peek('/kafka/meta.properties')).toBe(null)
    const node = await machine.clock.drive(machine.start())
    expect(node.formatted).toBe(true)
    await machine.clock.drive(node.stop())
  })

  it('a corrupt metadata log keeps the marker of the clean shutdown', async () => {
    const machine = await stopped(9)
    machine.disk.corrupt('/kafka/__cluster_metadata-0/quorum-state', () => Buffer.from('{'))
    const before = snapshotOf(machine)
    await expect(machine.clock.drive(machine.start())).rejects.toThrow('quorum-state is not valid JSON')
    expect(snapshotOf(machine)).toEqual(before)
  })
})

describe('unsupported settings are rejected', () => {
  const check = (config: Record<string, string>): void => {
    const parsed = new BrokerConfig(devProperties({ logDir: '/kafka', kafkaPort: 9092, config }))
    checkSupported(parsed)
  }
  const listeners = (text: string) => ({ listeners: `${text},CONTROLLER://127.0.0.1:9093` })

  it('S1: a listener beyond loopback without the flag', () => {
    expect(() => check(listeners('PLAINTEXT://0.0.0.0:9092'))).toThrow('set ottla.allow.remote.plaintext=true')
    expect(() => check(listeners('PLAINTEXT://kafka.example:9092'))).toThrow('is open to other machines')
    const flag = { 'ottla.allow.remote.plaintext': 'true' }
    check({ ...listeners('PLAINTEXT://0.0.0.0:9092'), ...flag })
    for (const host of ['', 'localhost', '127.0.0.1', '[::1]']) check(listeners(`PLAINTEXT://${host}:9092`))
  })

  it('S5: a listener without a host that advertises the address of another machine', () => {
    const advertising = (host: string) => ({
      ...listeners('PLAINTEXT://:9092'),
      'advertised.listeners': `PLAINTEXT://${host}:9092,CONTROLLER://localhost:9093`,
    })
    expect(() => check(advertising('kafka.example'))).toThrow(
      'listener PLAINTEXT://:9092 accepts connections from this machine only, but advertised.listeners sends clients to kafka.example: set ottla.allow.remote.plaintext=true',
    )
    check(advertising('localhost'))
    check({ ...advertising('kafka.example'), 'ottla.allow.remote.plaintext': 'true' })
    // Allowed: a proxy on this machine may forward connections.
    check({ ...advertising('kafka.example'), ...listeners('PLAINTEXT://127.0.0.1:9092') })
  })

  it('super users without a type', () => {
    const authorizer = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
    check({ ...authorizer, 'super.users': 'User:a;User:b' })
    expect(() => check({ ...authorizer, 'super.users': 'alice' })).toThrow('expected User:NAME;User:NAME')
  })

  it('unknown ottla.* keys and invalid values', () => {
    expect(() => check({ 'ottla.durabilty': 'os' })).toThrow('ottla.durabilty is not a known Ottla config')
    expect(() => check({ 'ottla.durability': 'maybe' })).toThrow('fsync, interval, os')
    expect(() => check({ 'ottla.allow.remote.plaintext': 'yes' })).toThrow('expected true or false')
  })
})
