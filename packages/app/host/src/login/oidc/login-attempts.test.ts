import { sleep } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { LOGIN_TIMEOUT_MS, LoginAttempts } from './login-attempts.ts'

const clock = new SimClock()
const attempts = new LoginAttempts(clock)

it('resumes only an unchanged, recent login of the same browser and cluster', async () => {
  const { cookie, state } = attempts.start('/topics/orders?filter=a#b')
  expect(attempts.resume(cookie, state)?.page).toBe('/topics/orders?filter=a#b')
  expect(attempts.resume(attempts.start('/').cookie, state)).toBeNull()
  expect(attempts.resume(`9${cookie}`, state)).toBeNull()
  expect(attempts.resume('', '')).toBeNull()
  expect(new LoginAttempts(clock).resume(cookie, state)).toBeNull()
  await clock.drive(sleep(clock, LOGIN_TIMEOUT_MS))
  expect(attempts.resume(cookie, state)).toBeNull()
})

it.each([
  'https://evil.example/topics',
  '//evil.example',
  '/\\evil.example',
  '/.//evil.example',
  '@evil.example',
  'javascript:alert(1)',
  'blob:https://console.invalid/a',
  '/api/topics/a/export',
  '/%61pi/topics',
  '/topics/../api/topics',
])('does not return to %s', (next) => {
  expect(attempts.start(next).page).toBe('/')
})

it('drops a query that would not fit into a cookie', () => {
  expect(attempts.start(`/sql?q=${'a'.repeat(5000)}`).page).toBe('/sql')
})

it('never reuses a state, nonce or PKCE verifier, within a login or across logins', () => {
  const logins = [attempts.start('/'), attempts.start('/')]
  expect(new Set(logins.flatMap(({ state, nonce, codeVerifier }) => [state, nonce, codeVerifier])).size).toBe(6)
})
