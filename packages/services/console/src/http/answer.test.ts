import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { answer } from './answer.ts'
import type { Call, Route } from './route.ts'

it('leaves no listener behind after it has waited for a slow reader', async () => {
  const listeners: number[] = []
  const server = createServer((request, response) => {
    async function* run(): AsyncGenerator<string> {
      for (let n = 0; n < 3; n++) {
        listeners.push(response.listenerCount('close'))
        // The line is larger than the buffer of the response.
        yield await Promise.resolve('x'.repeat(2 * response.writableHighWaterMark))
      }
    }
    const route: Route = { method: 'GET', path: '/api/lines', summary: '', answer: 'RecordRow', run }
    void answer([route], {} as Call, request, response)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => {
    server.close()
    server.closeAllConnections()
  })
  await (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/api/lines`)).text()
  expect(listeners).toEqual([listeners[0], listeners[0], listeners[0]])
})
