import { findRoute, HttpError, type RoutePattern, sendText } from '@ottla/http'
import { StreamsError } from '../errors.ts'
import type { Queries } from './queries.ts'
import type { SentAnswer } from './sent.ts'

type Response = Parameters<typeof sendText>[0]

/** Answers a request. You can pass it to `createServer` of `node:http`, or call it in a server of your own. */
export type QueryHandler = (
  request: { readonly method?: string | undefined; readonly url?: string | undefined },
  response: Response,
) => void

const DEFAULT_LIMIT = 1000

interface Call {
  readonly queries: Queries
  readonly path: Readonly<Record<string, string>>
  readonly limit: number
}

interface Route extends RoutePattern {
  readonly run: (call: Call) => unknown
}

const routes: readonly Route[] = [
  { method: 'GET', path: '/stores', run: ({ queries }) => queries.stores },
  {
    method: 'GET',
    path: '/stores/{store}',
    run: async ({ queries, path, limit }) => {
      const codec = queries.codecOf(path['store']!)
      const entries = await queries.entries(path['store']!, limit)
      return entries
        .slice(0, limit)
        .map(({ key, value, timestamp }) => ({ key: codec.decodeKey(key), value: codec.decodeValue(value), timestamp }))
    },
  },
  {
    method: 'GET',
    path: '/stores/{store}/keys/{key}',
    run: async ({ queries, path }) => {
      const codec = queries.codecOf(path['store']!)
      const key = Buffer.from(path['key']!)
      const stored = await queries.find(path['store']!, key)
      if (stored === null)
        throw new HttpError(404, `the store "${path['store']}" does not have the key "${path['key']}"`)
      return { key: codec.decodeKey(key), value: codec.decodeValue(stored.value), timestamp: stored.timestamp }
    },
  },
  // The other processes of the program use these two.
  {
    method: 'GET',
    path: '/stores/{store}/partitions/{partition}',
    run: (call) => answerOf(call, { limit: call.limit }),
  },
  {
    method: 'GET',
    path: '/stores/{store}/partitions/{partition}/{key}',
    run: (call) => answerOf(call, { key: call.path['key']! }),
  },
]

async function answerOf({ queries, path }: Call, wanted: { key: string } | { limit: number }): Promise<SentAnswer> {
  const answer = await queries.answerInProcess({
    store: path['store']!,
    partition: Number(path['partition']),
    ...wanted,
  })
  if (answer === undefined) throw new HttpError(421, 'this process does not have the partition')
  return answer
}

export function queryHandler(queries: Queries): QueryHandler {
  const answer = async ({ method = 'GET', url = '/' }: Parameters<QueryHandler>[0]): Promise<unknown> => {
    const { pathname, searchParams } = new URL(url, 'http://localhost')
    const found = findRoute(routes, method, pathname)
    if (found === 'no path') throw new HttpError(404, 'there is nothing here: try /stores')
    if (found === 'no method') throw new HttpError(405, 'the state can only be read: use GET')
    const { store } = found.path
    if (store !== undefined && !queries.stores.includes(store)) {
      throw new HttpError(404, `there is no store "${store}" for queries: try /stores`)
    }
    const limit = Number(searchParams.get('limit') ?? DEFAULT_LIMIT)
    if (!(limit >= 0)) throw new HttpError(400, '`limit` must be a number')
    return await found.route.run({ queries, path: found.path, limit })
  }
  return (request, response) => {
    answer(request).then(
      (result) => send(response, 200, result),
      (error: Error) => send(response, statusOf(error), { message: error.message }),
    )
  }
}

function statusOf(error: Error): number {
  if (error instanceof HttpError) return error.status
  return error instanceof StreamsError ? 503 : 500
}

function send(response: Response, status: number, body: unknown): void {
  const text = JSON.stringify(body, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value))
  sendText(response, status, 'application/json', text)
}
