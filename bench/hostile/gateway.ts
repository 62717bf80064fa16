/** Records, schemas, cursors and tokens for the gateway. Its reads also meet the batches of other inputs. */
import type { SimRandom } from '@ottla/io-sim'
import { DOCUMENTS, list, requestOf, SCHEMAS, WAIT_MS } from './http.ts'
import { type Input, sizeUpTo, TOPICS } from './input.ts'
import { sendBytes } from './sockets.ts'

const TYPES: Readonly<Record<string, string>> = { AVRO: 'avro', JSON: 'jsonschema', PROTOBUF: 'protobuf' }
const typeOf = (format: string): string => `application/vnd.kafka.${format}.v2+json`

export function gatewayWrite(random: SimRandom): Input {
  const topic = random.pick(Object.keys(TOPICS))
  const [document, documentOf] = random.pick(Object.entries(DOCUMENTS))
  const [schema, [schemaType, limit, schemaOf]] = random.pick(Object.entries(SCHEMAS))
  const size = sizeUpTo(random, 500_000)
  const records = (): string => `"records":[{"key":"k","value":${documentOf(size)}}]`
  const own = `/topics/${topic}/records`
  const [what, path, bodyOf, type] = random.pick<readonly [string, string, () => string, string?]>([
    [document, own, () => `{${records()}}`],
    [document, `/topics/${topic}`, () => `{${records()}}`, typeOf('json')],
    ['records', own, () => `{"records":[${list(size, () => '{"value":1}')}]}`],
    ['headers', own, () => `{"records":[{"value":1,"headers":${DOCUMENTS['properties']!(size)}}]}`],
    [
      `${schema} of a schema`,
      `/topics/${topic}`,
      () => JSON.stringify({ key_schema: schemaOf(Math.min(size, limit)), records: [{ key: {} }] }),
      typeOf(TYPES[schemaType]!),
    ],
    [
      `${document} in a stream`,
      `/v3/clusters/ID/topics/${topic}/records`,
      () => `{"value":{"type":"JSON","data":${documentOf(size)}}}`,
    ],
    ['records in a stream', `/v3/clusters/ID/topics/${topic}/records`, () => '{}'.repeat(size)],
  ])
  return {
    way: 'gateway: writes',
    description: `POST ${path} with ${size} ${what}`,
    send: ({ gateway, clusterId }) =>
      sendBytes(gateway, requestOf('POST', path.replace('/ID/', `/${clusterId}/`), bodyOf(), type), WAIT_MS),
  }
}

export function gatewayRead(random: SimRandom): Input {
  const topic = random.pick(Object.keys(TOPICS))
  const [size, count] = [sizeUpTo(random, 7000), sizeUpTo(random, 200)]
  const events = `/topics/${topic}/events`
  const path = random.pick([
    `${events}?from=earliest`,
    `${events}?from=state&valueFormat=json`,
    `${events}?cursor=${topic}~AAAAAA:${list(size, () => '9')}`,
    `${events}?token=ottla_${random.bytes(size).toString('base64url')}`,
    `${events}?${list(Math.ceil(size / 4), (at) => `key=${at}`, '&')}`,
    `/topics/${list(size, () => 'a')}/events`,
    `/topics/${topic}/partitions/0/records?offset=${size}&limit=10000`,
  ])
  return {
    way: 'gateway: reads',
    description: `${count} times GET ${path.slice(0, 80)}`,
    send: async ({ gateway }) => {
      await Promise.all(Array.from({ length: count }, () => sendBytes(gateway, requestOf('GET', path, ''))))
    },
  }
}
