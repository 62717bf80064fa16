import { ConfigResolver } from '@ottla/metadata'
import { describe, expect, it } from 'vitest'
import { checkDynamicChange, checkDynamicListeners } from './dynamic-config-checks.ts'

const DIRS = { logDirs: ['/logs'], resolveDir: (path: string): string => path }

const STATIC = {
  'process.roles': 'broker,controller',
  'controller.listener.names': 'CONTROLLER',
  'log.retention.hours': '1',
}

function values(dynamic: Readonly<Record<string, string>>): ConfigResolver {
  const [none, staticBroker] = [new Map<string, string>(), new Map(Object.entries(STATIC))]
  const dynamicBroker = new Map(Object.entries(dynamic))
  return new ConfigResolver(() => ({ dynamicBroker, dynamicDefault: none, staticBroker }))
}

/** Checks a change from the default configs to these values. */
function change(dynamic: Readonly<Record<string, string>>): void {
  checkDynamicChange(values({}), values(dynamic), DIRS)
}

describe('a change of dynamic broker configs', () => {
  it.each([
    ['num.io.threads', '3', 'cannot change from 8 to 3 in one step: the new value must be between 4 and 16'],
    ['num.io.threads', '17', 'cannot change from 8 to 17 in one step: the new value must be between 4 and 16'],
    ['log.cleaner.threads', '3', 'cannot change from 1 to 3 in one step: the new value must be between 1 and 2'],
    ['log.cleaner.threads', '0', 'from 1 to 0'],
    ['log.cleaner.dedupe.buffer.size', '1048576', 'must be more than 1 MiB for each of log.cleaner.threads'],
    ['log.retention.ms', '0', 'log.retention.ms must be at least 1, or -1 for no limit'],
    ['log.roll.ms', '0', 'log.roll.ms must be at least 1'],
    ['log.roll.jitter.ms', '-1', 'log.roll.jitter.ms must be at least 0'],
    ['log.local.retention.ms', '-1', 'must be at most 3600000, the value of log.retention.ms'],
    ['log.local.retention.ms', '3600001', 'must be at most 3600000, the value of log.retention.ms'],
    ['log.remote.copy.lag.ms', '3600001', 'must be at most 3600000, the effective value of log.local.retention.ms'],
    ['max.connections', '0', 'max.connections must be at least 1'],
    ['max.connection.creation.rate', '0', 'max.connection.creation.rate must be at least 1'],
    ['max.connections.per.ip', '0', 'only if max.connections.per.ip.overrides allows some addresses'],
    ['max.connections.per.ip.overrides', 'x', 'must be a comma-separated list of ADDRESS:NUMBER; invalid entry: x'],
    ['max.connections.per.ip.overrides', '1.2.3.4:x', 'invalid entry: 1.2.3.4:x'],
    ['metric.reporters', 'some.Reporter', 'this broker cannot load Java classes'],
    ['principal.builder.class', 'x', 'this broker cannot load Java classes'],
    ['cordoned.log.dirs', '/logs,/other', 'contains /other, which is not in log.dirs'],
    ['listener.security.protocol.map', 'x', 'must be a comma-separated list of LISTENER:PROTOCOL; invalid entry: x'],
    ['listeners', 'x', 'must be a comma-separated list of NAME://HOST:PORT; invalid entry: x'],
    ['listeners', 'PLAINTEXT://:9099', 'must include CONTROLLER'],
  ])('%s=%s is rejected', (name, value, message) => {
    expect(() => change({ [name]: value })).toThrow(message)
  })

  it.each([
    ['num.io.threads', '4'],
    ['num.io.threads', '16'],
    ['num.replica.fetchers', '2'],
    ['log.cleaner.threads', '2'],
    ['log.retention.ms', '-1'],
    ['log.retention.ms', '-2'],
    ['log.retention.bytes', '-2'],
    ['log.local.retention.ms', '3600000'],
    ['max.connections.per.ip.overrides', 'localhost:5,127.0.0.1:0'],
    ['metric.reporters', 'org.apache.kafka.common.metrics.JmxReporter'],
    ['cordoned.log.dirs', '*'],
    ['cordoned.log.dirs', '/logs'],
    ['listeners', 'PLAINTEXT://:9092,CONTROLLER://127.0.0.1:0'],
    ['no.such.key', 'x'],
  ])('%s=%s is accepted', (name, value) => {
    expect(() => change({ [name]: value })).not.toThrow()
  })

  it('is compared with the current value', () => {
    const before = values({ 'num.io.threads': '16' })
    expect(() => checkDynamicChange(before, values({ 'num.io.threads': '32' }), DIRS)).not.toThrow()
    expect(() => checkDynamicChange(before, values({ 'num.io.threads': '7' }), DIRS)).toThrow('must be between 8 and')
    // Without the config, the default of 8 is used again.
    expect(() => checkDynamicChange(before, values({}), DIRS)).not.toThrow()
  })
})

describe('a change of listeners', () => {
  const staticBroker = new Map([
    ['process.roles', 'broker,controller'],
    ['node.id', '1'],
    ['controller.quorum.bootstrap.servers', '127.0.0.1:9093'],
    ['listeners', 'PLAINTEXT://127.0.0.1:9092,OTHER://127.0.0.1:9094,CONTROLLER://127.0.0.1:9093'],
    ['advertised.listeners', 'PLAINTEXT://localhost:9092,OTHER://localhost:9094'],
    ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT,CONTROLLER:PLAINTEXT'],
    ['controller.listener.names', 'CONTROLLER'],
  ])
  const layers = (dynamic: Readonly<Record<string, string>>) => ({
    dynamicBroker: new Map(Object.entries(dynamic)),
    dynamicDefault: new Map<string, string>(),
    staticBroker,
  })
  const changeTo = (dynamic: Readonly<Record<string, string>>) => () => {
    checkDynamicListeners(new ConfigResolver(() => layers({})), layers(dynamic))
  }

  it.each([
    ['listeners', 'PLAINTEXT://:9092,CONTROLLER://127.0.0.1:9093', 'advertised.listeners names OTHER'],
    ['listeners', 'PLAINTEXT://:9092,OTHER://:9094,MORE://:9095,CONTROLLER://:9093', 'No security protocol defined'],
    ['listener.security.protocol.map', 'CONTROLLER:PLAINTEXT', 'No security protocol defined for listener PLAINTEXT'],
  ])('%s=%s is rejected', (name, value, message) => {
    expect(changeTo({ [name]: value })).toThrow(message)
  })

  it('is rejected even if valid, because the broker would not open the listeners', () => {
    const listeners = 'PLAINTEXT://:9092,OTHER://:9096,CONTROLLER://:9093'
    expect(changeTo({ listeners })).toThrow('change them in server.properties and restart the broker')
  })

  it('is accepted if nothing changes', () => {
    expect(changeTo({ listeners: staticBroker.get('listeners')! })).not.toThrow()
    expect(changeTo({})).not.toThrow()
  })
})
