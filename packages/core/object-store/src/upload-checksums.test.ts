import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import tls from 'node:tls'
import type { ByteRange } from '@ottla/base'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type ObjectStoreOptions, openObjectStore } from './index.ts'

const PART_BYTES = 5 * 1024 * 1024

/** A server that checks payload hashes as S3 does, behind a proxy that flips a bit in the first `faults` uploads. */
async function openFaultyBucket(
  scheme: string,
  faults: number,
  options: ObjectStoreOptions = {},
  hasObjectLock = false,
) {
  const accepted: Buffer[] = []
  const respond = (request: http.IncomingMessage, body: Buffer): [status: number, xml: string] => {
    if (request.url!.includes('?uploads')) return [200, '<UploadId>1</UploadId>']
    if (request.method !== 'PUT') return [200, '<CompleteMultipartUploadResult></CompleteMultipartUploadResult>']
    if (hasObjectLock && request.headers['content-md5'] !== createHash('md5').update(body).digest('base64')) {
      const message = 'Content-MD5 OR x-amz-checksum- HTTP header is required for requests with Object Lock parameters'
      return [400, `<Error><Code>InvalidRequest</Code><Message>${message}</Message></Error>`]
    }
    if (faults-- > 0) body[0]! ^= 1
    const hash = request.headers['x-amz-content-sha256']
    if (hash !== 'UNSIGNED-PAYLOAD' && hash !== createHash('sha256').update(body).digest('hex')) {
      return [400, '<Error><Code>XAmzContentSHA256Mismatch</Code></Error>']
    }
    accepted.push(body)
    return [200, '']
  }
  const server = http.createServer((request, response) => {
    void buffer(request).then((body) => {
      const [status, xml] = respond(request, body)
      response.writeHead(status, { etag: '"1"' }).end(xml)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  // The proxy terminates TLS, so the test needs no certificate.
  const withoutTls = vi.spyOn(tls, 'connect').mockImplementation(() => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    return socket.on('connect', () => socket.emit('secureConnect')) as tls.TLSSocket
  })
  const endpoint = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`
  const login = { endpoint, accessKeyId: 'key', secretAccessKey: 'secret' }
  const store = await openObjectStore('s3://bucket', { ...login, partSizeBytes: PART_BYTES, ...options })
  onTestFinished(() => {
    store.close()
    server.close()
    withoutTls.mockRestore()
  })
  return { store, accepted }
}

describe.each(['http', 'https'])('S3 over %s', (scheme) => {
  it.each([
    ['an object', 10],
    ['a part', PART_BYTES + 10],
  ])('resends %s that was corrupted in transit', async (_, size) => {
    const { store, accepted } = await openFaultyBucket(scheme, 1)
    await store.put('key', Buffer.alloc(size))
    expect(Buffer.concat(accepted).equals(Buffer.alloc(size))).toBe(true)
  })

  it.each([10, PART_BYTES + 10])('uploads %i bytes to a bucket with Object Lock', async (size) => {
    const { store, accepted } = await openFaultyBucket(scheme, 0, {}, true)
    await store.put('key', Buffer.alloc(size))
    expect(Buffer.concat(accepted)).toHaveLength(size)
  })

  it('fails if every attempt is corrupted', async () => {
    const { store } = await openFaultyBucket(scheme, Infinity)
    await expect(store.put('key', Buffer.alloc(10))).rejects.toMatchObject({ code: 'unavailable' })
  })

  it('honors `checksums: false` only with TLS', async () => {
    const { store, accepted } = await openFaultyBucket(scheme, 1, { checksums: false })
    await store.put('key', Buffer.of(0))
    expect(accepted).toEqual([Buffer.of(scheme === 'https' ? 1 : 0)])
  })
})

it('a folder keeps the old object if the new one does not read back intact', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ottla-store-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const store = await openObjectStore(root, { partSizeBytes: PART_BYTES })
  await store.put('key', Buffer.from('old'))
  const staging = join(root, '.ottla-uploads')
  const read = async ({ length }: ByteRange): Promise<Buffer> => {
    for (const name of readdirSync(staging)) writeFileSync(join(staging, name), 'damage', { flag: 'r+' })
    return Buffer.alloc(length)
  }
  await expect(store.put('key', { size: PART_BYTES + 10, read })).rejects.toThrow('checksum mismatch')
  expect(String(await store.get('key'))).toBe('old')
})
