import { type Clock, silentLogger } from '@ottla/base'
import { ApiKey, ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { type AuditEvent, AuditLog } from './audit.ts'

it('a refused request with many long names makes a small event', () => {
  const events: AuditEvent[] = []
  const audit = new AuditLog({ now: () => 0, monotonic: () => 0 } as Clock, silentLogger, (event) => events.push(event))
  const names = Array.from({ length: 120 }, (_, n) => `${n}${'\u0001'.repeat(32_000)}`)
  audit.answered({
    apiKey: ApiKey.Metadata,
    api: 'Metadata',
    request: {},
    response: { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED },
    principal: 'User:nobody',
    host: '10.0.0.1',
    denials: [{ operation: 'DESCRIBE', kind: 'TOPIC', names }],
  })
  expect(events).toMatchObject([{ details: [{ operation: 'DESCRIBE', kind: 'TOPIC' }] }])
  expect(JSON.stringify(events).length).toBeLessThan(30_000)
})
