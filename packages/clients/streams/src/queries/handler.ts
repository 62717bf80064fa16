import { findRoute, HttpError, type RoutePattern, sendText } from '@ottla/http'
import { StreamsError } from '../errors.ts'
import type { Queries } from './queries.ts'
import type { SentAnswer, WindowRange } from './sent.ts'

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
  readonly query: URLSearchParams
  readonly limit: number
  readonly range: Required<WindowRange>
}

interface Route extends RoutePattern {
  readonly run: (call: Call) => unknown
}

const routes: readonly Route[] = [
  { method: 'GET', path: '/stores', run: ({ queries }) => queries.stores },
  { method: 'GET', path: '/stores/{store}', run: (call) => find(call, null) },
  {
    method: 'GET',
    path: '/stores/{store}/keys/{key}',
    run: async (call) => {
      const { store, key } = call.path
      const found = await find(call, Buffer.from(key!))
      if (call.queries.hasWindows(store!)) return found
      if (found.length === 0) throw new HttpError(404, `the store "${store}" does not have the key "${key}"`)
      return found[0]
    },
  },
  // The other processes of the program use this one.
  { method: 'GET', path: '/stores/{store}/partitions/{partition}', run: answerOf },
]

async function find({ queries, path, limit, range }: Call, wanted: Buffer | null): Promise<object[]> {
  const codec = queries.codecOf(path['store']!)
  const entries = await queries.find(path['store']!, wanted, limit, range)
  return entries.map((one) => ({ ...one, key: codec.decodeKey(one.key), value: codec.decodeValue(one.value) }))
}

async function answerOf({ queries, path, query, limit, range }: Call): Promise<SentAnswer> {
  const place = { store: path['store']!, partition: Number(path['partition']) }
  const answer = await queries.answerInProcess({ ...place, key: query.get('key'), limit, ...range })
  if (answer === undefined) throw new HttpError(421, 'this process does not have the partition')
  return answer
}

function timeOf(query: URLSearchParams, name: string, byDefault: number): number {
  const time = Number(query.get(name) ?? byDefault)
  if (Number.isNaN(time)) throw new HttpError(400, `\`${name}\` must be a time in ms since 1970`)
  return time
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
    const range = {
      fromMs: timeOf(searchParams, 'fromMs', Number.NEGATIVE_INFINITY),
      toMs: timeOf(searchParams, 'toMs', Number.POSITIVE_INFINITY),
    }
    return await found.route.run({ queries, path: found.path, query: searchParams, limit, range })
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
