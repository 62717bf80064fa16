// Emulates the front end of a managed service: it terminates TLS and SASL, then forwards to a plaintext listener.
import { createHash, createHmac } from 'node:crypto'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { createServer, type Server, type TlsOptions } from 'node:tls'

const SASL_HANDSHAKE = 17
const API_VERSIONS = 18
const SASL_AUTHENTICATE = 36
const UNSUPPORTED_VERSION = 35
const SASL_AUTHENTICATION_FAILED = 58
/** Version ranges by API key, after public reports about Event Hubs. */
// biome-ignore format: a table
export const BASIC_APIS: Front['apis'] = {
  0: [3, 7], 1: [4, 6], 2: [1, 7], 3: [0, 5], 8: [2, 8], 9: [1, 8], 10: [0, 4], 11: [2, 7], 12: [0, 4], 13: [0, 4],
  14: [0, 5], 15: [0, 5], 16: [0, 4], 17: [0, 1], 18: [0, 0], 19: [2, 4], 20: [1, 3], 22: [0, 1], 32: [1, 2],
  36: [0, 0], 37: [0, 1], 42: [0, 0],
}

interface Front {
  readonly port: number
  readonly brokerPort: number
  readonly apis: Readonly<Record<number, readonly [min: number, max: number]>>
  readonly accepts: (mechanism: string, message: string) => boolean
}

export function startFront(tls: TlsOptions, front: Front): Server {
  return createServer(tls, (client) => {
    client.on('error', () => {})
    serve(client, front).catch(() => client.destroy())
  }).listen(front.port, '127.0.0.1')
}

async function serve(client: Socket, { brokerPort, apis, accepts }: Front): Promise<void> {
  let mechanism = ''
  for (let isAuthenticated = false; !isAuthenticated;) {
    const request = await read(client, (await read(client, 4)).readInt32BE())
    const apiKey = request.readInt16BE(0)
    const body = request.subarray(10 + request.readInt16BE(8))
    // These responses consist of 16-bit words. A 32-bit length takes two.
    const respond = (...words: readonly number[]): void => {
      const frame = Buffer.alloc(8 + 2 * words.length)
      frame.writeInt32BE(frame.length - 4)
      request.copy(frame, 4, 4, 8)
      for (const [index, word] of words.entries()) frame.writeInt16BE(word, 8 + 2 * index)
      client.write(frame)
    }
    if (apiKey === API_VERSIONS) {
      const ranges = Object.entries(apis).map(([key, range]) => [Number(key), ...range])
      respond(request.readInt16BE(2) === 0 ? 0 : UNSUPPORTED_VERSION, 0, ranges.length, ...ranges.flat())
    } else if (apiKey === SASL_HANDSHAKE) {
      mechanism = body.toString('utf8', 2)
      respond(0, 0, 0)
    } else if (apiKey === SASL_AUTHENTICATE) {
      isAuthenticated = accepts(mechanism, body.toString('utf8', 4))
      respond(isAuthenticated ? 0 : SASL_AUTHENTICATION_FAILED, -1, 0, 0)
    } else {
      throw new Error('a request before authentication')
    }
  }
  const broker = connect(brokerPort, '127.0.0.1').on('error', () => client.destroy())
  client.on('close', () => broker.destroy())
  client.pipe(broker).pipe(client)
}

async function read(socket: Socket, length: number): Promise<Buffer> {
  for (;;) {
    const bytes = socket.read(length) as Buffer | null
    if (bytes !== null) return bytes
    await once(socket, 'readable')
  }
}

/** Verifies an MSK token, which is a URL presigned with Signature Version 4. */
export function isSignedWith(saslMessage: string, region: string, secretKey: string): boolean {
  const token = /auth=Bearer ([\w-]+)/.exec(saslMessage)?.[1] ?? ''
  const query = new URL(Buffer.from(token, 'base64url').toString()).searchParams
  const signature = query.get('X-Amz-Signature')
  for (const unsigned of ['X-Amz-Signature', 'User-Agent']) query.delete(unsigned)
  query.sort()
  const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')
  const date = query.get('X-Amz-Date')!
  const scope = [date.slice(0, 8), region, 'kafka-cluster', 'aws4_request']
  const request = ['GET', '/', query.toString(), `host:kafka.${region}.amazonaws.com\n`, 'host', sha256('')].join('\n')
  let key = Buffer.from(`AWS4${secretKey}`)
  for (const part of [...scope, ['AWS4-HMAC-SHA256', date, scope.join('/'), sha256(request)].join('\n')]) {
    key = createHmac('sha256', key).update(part).digest()
  }
  return query.get('Action') === 'kafka-cluster:Connect' && key.toString('hex') === signature
}
