import { expect, it } from 'vitest'
import { serverProperties } from './image-settings.ts'

const passwords = (name: string): string => `the password in ${name}`

function lines(environment: Record<string, string>, mounted: string | null = null): string[] {
  return serverProperties(environment, mounted, passwords).split('\n')
}

it('underscores become dots, underscores and hyphens', () => {
  const written = lines({
    KAFKA_ABC_DEF: '1',
    KAFKA_ABC__DEF: '2',
    KAFKA_ABC___DEF: '3',
    KAFKA_OPTS: '-Xmx1g',
    PATH: '/bin',
  })
  expect(written).toEqual(expect.arrayContaining(['abc.def=1', 'abc_def=2', 'abc-def=3']))
  expect(written.join()).not.toMatch(/Xmx|path|process\.roles/)
})

it('environment variables override the mounted file', () => {
  const written = lines({ KAFKA_NUM_PARTITIONS: '3' }, 'num.partitions=5')
  expect(written.indexOf('num.partitions=3')).toBeGreaterThan(written.indexOf('num.partitions=5'))
})

it('defaults to a single-node cluster', () => {
  expect(lines({ KAFKA_HEAP_OPTS: '-Xmx1g' }, ' \n')).toContain('process.roles=broker,controller')
})

it('a broker listens on the ports that it advertises', () => {
  const advertised = 'SSL://kafka.example:9092,INSIDE://[fd00::1]:19092'
  expect(lines({ KAFKA_ADVERTISED_LISTENERS: advertised })).toContain(
    'listeners=SSL://0.0.0.0:9092,INSIDE://0.0.0.0:19092',
  )
  expect(lines({ KAFKA_ADVERTISED_LISTENERS: advertised, KAFKA_LISTENERS: 'SSL://:9' })).toContain('listeners=SSL://:9')
  const controller = { KAFKA_PROCESS_ROLES: 'controller', KAFKA_ADVERTISED_LISTENERS: '' }
  expect(lines(controller).join()).not.toContain('listeners')
  expect(() => lines({ ...controller, KAFKA_ADVERTISED_LISTENERS: advertised })).toThrow('controller-only node')
})

it('key stores and their passwords are files', () => {
  const written = lines({
    KAFKA_SSL_KEYSTORE_FILENAME: 'node.p12',
    KAFKA_SSL_KEYSTORE_CREDENTIALS: 'store-password',
    KAFKA_SSL_KEY_CREDENTIALS: 'key-password',
  })
  expect(written).toEqual(
    expect.arrayContaining([
      'ssl.keystore.location=/etc/kafka/secrets/node.p12',
      'ssl.keystore.password=the password in store-password',
      'ssl.key.password=the password in key-password',
    ]),
  )
  expect(written.join()).not.toMatch(/filename|credentials/)
})
