import { EventEmitter } from 'node:events'
import { expect, it } from 'vitest'
import { openChannel } from './channel.ts'

it('fails a call whose result cannot be cloned, and pending calls when the other process ends', async () => {
  const endpoints: (EventEmitter & { send(message: object): void })[] = [1, 0].map((other) =>
    Object.assign(new EventEmitter(), {
      send: (message: object) => endpoints[other]!.emit('message', structuredClone(message)),
    }),
  )
  const functions = { uncloneable: () => Symbol('result'), hang: () => new Promise(() => {}) }
  openChannel(endpoints[1]!, functions)
  const remote = openChannel<typeof functions>(endpoints[0]!, {})
  const pending = remote.hang()
  await expect(remote.uncloneable()).rejects.toMatchObject({ name: 'CliError' })
  endpoints[0]!.emit('disconnect')
  await expect(pending).rejects.toThrow('the child process has exited')
})
