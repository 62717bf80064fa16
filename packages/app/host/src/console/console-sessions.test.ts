import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { expect, it, vi } from 'vitest'
import { ConsoleSessions } from './console-sessions.ts'

it("supplies only the user's own tokens, until the console has closed after the last session", async () => {
  const closed = Promise.withResolvers<void>()
  const sessions = new ConsoleSessions<object>(() => closed.promise)
  const open = (sub: string, token: string) => {
    const user = { sub }
    const revoke = vi.fn(async () => {})
    sessions.open(user, { identity: { sub }, accessToken: async () => token, claims: {}, revoke })
    return { user, revoke }
  }
  const [first, idle] = [open('alice', 'first'), open('alice', 'idle'), open('bob', 'other')]
  await sessions.end(idle.user, false)
  const loggedOut = sessions.end(first.user, true)
  expect(await sessions.accessToken({ sub: 'alice' })).toBe('first')
  expect(first.revoke).not.toHaveBeenCalled()
  closed.resolve()
  await loggedOut
  await expect(sessions.accessToken({ sub: 'alice' })).rejects.toThrow('has ended')
  expect(first.revoke).toHaveBeenCalledOnce()
  expect(idle.revoke).not.toHaveBeenCalled()
})

it('cuts off the streamed responses of a session that ends', async () => {
  const sessions = new ConsoleSessions<string>(async () => {})
  const response = new ServerResponse(new IncomingMessage(new Socket()))
  sessions.track('alice', response)
  await sessions.end('alice', true)
  expect(response.destroyed).toBe(true)
})
