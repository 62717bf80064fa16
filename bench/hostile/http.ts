/** Deep and wide documents for the HTTP services, and connections that never finish. */
import type { SimRandom } from '@ottla/io-sim'
import { type Input, sizeUpTo, type Target } from './input.ts'
import { sendBytes } from './sockets.ts'

export const WAIT_MS = 10_000

export const list = (count: number, item: (at: number) => string, separator = ','): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(separator)

/** By name: the type of the schema, the largest size, and the schema of a size. */
export const SCHEMAS: Readonly<Record<string, readonly [string, number, (size: number) => string]>> = {
  'nested arrays': ['AVRO', 20_000, (n) => `${'{"type":"array","items":'.repeat(n)}"int"${'}'.repeat(n)}`],
  'enum symbols': ['AVRO', 200_000, (n) => `{"type":"enum","name":"E","symbols":[${list(n, (at) => `"s${at}"`)}]}`],
  'union branches': ['AVRO', 20_000, (n) => `[${list(n, (at) => `{"type":"fixed","name":"F${at}","size":1}`)}]`],
  'message fields': [
    'PROTOBUF',
    60_000,
    (n) => `syntax = "proto3"; message M { ${list(n, (at) => `int32 f${at} = ${20_000 + at};`, ' ')} }`,
  ],
  'nested messages': ['PROTOBUF', 20_000, (n) => `syntax = "proto3"; ${'message M { '.repeat(n)}${'}'.repeat(n)}`],
  patterns: ['JSON', 2000, (n) => `{"allOf":[${list(n, (at) => `{"pattern":"(a{1,30}){1,30}${at}"}`)}]}`],
  'definitions that each use the next twice': [
    'JSON',
    60,
    (n) => {
      const next = (at: number): string => `{"$ref":"#/definitions/d${at + 1}"}`
      const parts = list(n, (at) => `"d${at}":{"properties":{"a":${next(at)},"b":${next(at)}}}`)
      return `{"$ref":"#/definitions/d0","definitions":{${parts},"d${n}":{}}}`
    },
  ],
}

export const DOCUMENTS: Readonly<Record<string, (size: number) => string>> = {
  'nested arrays': (n) => `${'['.repeat(n)}${']'.repeat(n)}`,
  'nested objects': (n) => `${'{"config":'.repeat(n)}1${'}'.repeat(n)}`,
  properties: (n) => `{${list(n, (at) => `"k${at}":""`)}}`,
  digits: (n) => `{"version":${'9'.repeat(n)}}`,
}

const ROUTES: readonly (readonly [Exclude<keyof Target, 'clusterId'>, string, string])[] = [
  ['http', 'POST', '/api/topics'],
  ['http', 'POST', '/api/topics/plain/records'],
  ['registry', 'PUT', '/config/hostile'],
  ['registry', 'POST', '/subjects/hostile'],
  ['gateway', 'POST', '/tokens'],
  ['gateway', 'POST', '/consumers/hostile'],
  ['gateway', 'POST', '/share-groups/hostile/acknowledge'],
  ['connect', 'POST', '/connectors'],
  ['connect', 'PUT', '/connector-plugins/FileStreamSink/config/validate'],
]

export function requestOf(method: string, path: string, body: string, type = 'application/json'): Buffer {
  const head = `Host: localhost\r\nContent-Type: ${type}\r\nContent-Length: ${Buffer.byteLength(body)}`
  return Buffer.from(`${method} ${path} HTTP/1.1\r\n${head}\r\n\r\n${body}`)
}

export function hostileSchema(random: SimRandom): Input {
  const [name, [schemaType, limit, schemaOf]] = random.pick(Object.entries(SCHEMAS))
  const size = sizeUpTo(random, limit)
  // A subject with earlier versions also costs a check of compatibility.
  const subject = `${name.replaceAll(' ', '-')}-${random.below(4)}`
  const body = JSON.stringify({ schemaType, schema: schemaOf(size) })
  return {
    way: 'schemas',
    description: `${schemaType} schema with ${size} ${name}`,
    send: async ({ registry, http }) => {
      await sendBytes(registry, requestOf('POST', `/subjects/${subject}/versions`, body), WAIT_MS)
      await sendBytes(http, requestOf('GET', `/api/schemas/${subject}/versions/1/types`, ''), WAIT_MS)
    },
  }
}

export function hostileDocument(random: SimRandom): Input {
  const [name, documentOf] = random.pick(Object.entries(DOCUMENTS))
  const [[service, method, path], size] = [random.pick(ROUTES), sizeUpTo(random, 500_000)]
  const request = requestOf(method, path, documentOf(size))
  const description = `${method} ${path} with ${size} ${name}`
  return { way: 'HTTP bodies', description, send: (target) => sendBytes(target[service], request, WAIT_MS) }
}

/** Many connections send nothing, or only the beginning of a large request. */
export function unfinished(random: SimRandom): Input {
  const service = random.pick(['kafka', 'kafka', 'http', 'registry', 'gateway', 'connect'] as const)
  const [count, declared] = [sizeUpTo(random, 400), 100 + sizeUpTo(random, 100_000_000)]
  // The length and the header of a Produce request.
  const frame = Buffer.from('000000000000000900000001ffff00', 'hex')
  frame.writeInt32BE(declared)
  const head = `POST ${service === 'gateway' ? '/topics/plain' : '/api/topics'} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${declared}\r\n\r\n`
  const whole = Buffer.concat([service === 'kafka' ? frame : Buffer.from(head), Buffer.alloc(100_000)])
  const sent = whole.subarray(0, Math.min(sizeUpTo(random, whole.length), declared) - 1)
  return {
    way: 'unfinished requests',
    description: `${count} connections to ${service} send ${sent.length} of ${declared} bytes`,
    send: async (target) => {
      await Promise.all(Array.from({ length: count }, () => sendBytes(target[service], sent)))
    },
  }
}
