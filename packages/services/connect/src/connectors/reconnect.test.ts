import { expect, it } from 'vitest'
import { RetriableError } from '../errors.ts'
import { MySql } from './jdbc/mysql.ts'
import { classifyError as classifyPostgres } from './jdbc/postgres-errors.ts'
import { classifyError as classifyMongoDb } from './mongodb/connection.ts'
import { type FailureKind, Retries } from './reconnect.ts'
import { classifyError as classifyRedis } from './redis/connection.ts'

const errorWith = (fields: object): Error => Object.assign(new Error('failed'), fields)
const mySql = new MySql(new URL('mysql://localhost/shop'), null, null)

const servers: Readonly<Record<string, (code: string) => FailureKind>> = {
  PostgreSQL: (text) =>
    classifyPostgres(errorWith({ severity: 'ERROR', code: text.slice(0, 5), message: text.slice(6) })),
  MySQL: (text) => mySql.failure(errorWith({ sqlState: text.split(' ')[0], errno: Number(text.split(' ')[1]) })),
  MongoDB: (text) => classifyMongoDb(errorWith({ code: Number.parseInt(text, 10), codeName: text.split(' ')[1] })),
  Redis: (message) => classifyRedis(errorWith({ name: 'ReplyError', message })),
}

it.each([
  ['PostgreSQL', 'XX000 the proxy has no server', 'transient'],
  ['PostgreSQL', '0A000 logical decoding cannot be used while in recovery', 'transient'],
  ['PostgreSQL', '55000 can no longer get changes from replication slot', 'permanent'],
  ['PostgreSQL', '28P01 password authentication failed', 'permanent'],
  ['PostgreSQL', '23505 duplicate key', 'record'],
  ['MySQL', 'HY000 1836', 'transient'],
  ['MySQL', ' 1040', 'transient'],
  ['MySQL', '42000 1203', 'transient'],
  ['MySQL', '42000 1142', 'permanent'],
  ['MySQL', 'HY000 1236', 'permanent'],
  ['MySQL', 'HY000 3819', 'record'],
  ['MongoDB', '133 FailedToSatisfyReadPreference', 'transient'],
  ['MongoDB', '40324 Location40324', 'permanent'],
  ['MongoDB', '11000 DuplicateKey', 'record'],
  ['Redis', 'ERR max number of clients reached', 'transient'],
  ['Redis', 'EXECABORT Transaction discarded because of: READONLY replica', 'transient'],
  ['Redis', 'NOPERM this user has no permissions', 'permanent'],
])('%s error "%s" is %s', (server, code, kind) => {
  expect(servers[server]!(code)).toBe(kind)
})

it("a connector's own error is permanent, unless it says otherwise", () => {
  for (const classify of [classifyPostgres, classifyMongoDb, classifyRedis]) {
    expect([new TypeError('a bug'), new RetriableError('later')].map(classify)).toEqual(['permanent', 'transient'])
  }
})

it('reports each retry, disconnects, and counts only consecutive failures', async () => {
  const events: unknown[] = []
  const retries = new Retries(
    { signal: new AbortController().signal, reportRetry: (reason) => events.push(reason) },
    {
      problem: 'cannot write',
      isRetriable: () => true,
      disconnect: async () => void events.push('closed'),
      maxRetries: 1,
      backoffMs: 0,
    },
  )
  await retries.backOff(new Error('first'))
  retries.reset()
  await retries.backOff(new Error('second'))
  await expect(retries.backOff(new Error('third'))).rejects.toThrow('cannot write: third')
  expect(events).toEqual(['first', 'closed', 'second', 'closed'])
})
