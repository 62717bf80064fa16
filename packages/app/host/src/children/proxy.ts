/** Passes an HTTP request to a child process. The parent reads neither the body nor the response. */
import { Agent, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream'
import { alreadySent } from '@ottla/http/light'
import { SENDER_HEADER, TOKEN_HEADER } from './messages.ts'

/** They are about one connection, or are credentials that the parent has checked. */
const NOT_PASSED = ['connection', 'keep-alive', 'upgrade', 'expect', 'authorization', 'cookie']
const agent = new Agent({ keepAlive: true, maxFreeSockets: 8 })

export interface Exchange {
  readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
}

/** Resolves when the response has begun. Rejects if the child sends none. */
export function proxy(
  { port, token }: { readonly port: number; readonly token: string },
  { incoming, outgoing }: Exchange,
  sender: unknown,
  passesAuthorization = false,
): Promise<Response> {
  if (outgoing.destroyed) return Promise.resolve(alreadySent())
  const headers = { ...incoming.headers }
  for (const name of NOT_PASSED) delete headers[name]
  if (passesAuthorization && 'authorization' in incoming.headers) headers.authorization = incoming.headers.authorization
  headers[TOKEN_HEADER] = token
  headers[SENDER_HEADER] = Buffer.from(JSON.stringify(sender)).toString('base64')
  return new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, agent, method: incoming.method, path: incoming.url, headers })
    sent.on('error', reject)
    sent.on('response', (response) => {
      const { connection: _, 'keep-alive': __, 'transfer-encoding': ___, ...passed } = response.headers
      outgoing.writeHead(response.statusCode!, passed)
      // A client may wait for the headers before it sends the rest of its request.
      if (!incoming.complete) outgoing.flushHeaders()
      // If the child dies, the client sees a broken response, and not a shorter one.
      pipeline(response, outgoing, () => {})
      resolve(alreadySent())
    })
    // This stops the work of the child, such as a search.
    outgoing.once('close', () => (outgoing.writableFinished && sent.writableEnded) || sent.destroy())
    incoming.pipe(sent)
  })
}
