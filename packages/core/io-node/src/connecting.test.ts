import { Socket } from 'node:net'
import { expect, it, vi } from 'vitest'
import { NodeNetwork } from './network.ts'

it.each([{}, { tls: {} }])('opens a socket synchronously, and destroys it on abort (%o)', async (options) => {
  using connect = vi.spyOn(Socket.prototype, 'connect')
  const controller = new AbortController()
  const connecting = new NodeNetwork(options).connect({ host: '127.0.0.1', port: 1 }, controller.signal)
  controller.abort()
  expect(connect.mock.contexts.map((socket) => (socket as Socket).destroyed)).toEqual([true])
  await expect(connecting).rejects.toMatchObject({ name: 'NetworkError' })
})
