import { respond, type ServerResponse, send } from '@ottla/http/light'
import type { Queries } from './queries.ts'

/** An HTTP handler for `createServer` of `node:http`, or for your own server. */
export type QueryHandler = (
  request: { readonly method?: string | undefined; readonly url?: string | undefined },
  response: ServerResponse,
) => void

export function queryHandler(queries: Queries): QueryHandler {
  // Most applications have no queries, so they do not load the HTTP library.
  const app = import('./app.ts').then(({ queryApp }) => queryApp(queries))
  const responseTo = async ({ method = 'GET', url = '/' }: Parameters<QueryHandler>[0]) => {
    try {
      // `Request` throws for methods such as TRACE, so map all unsupported methods to POST, which the app rejects.
      const init = { method: method === 'GET' || method === 'HEAD' ? method : 'POST' }
      return await (await app).fetch(new Request(new URL(url, 'http://localhost'), init))
    } catch (error) {
      return respond(500, 'application/json', JSON.stringify({ message: (error as Error).message }))
    }
  }
  return (request, response) =>
    void responseTo(request)
      .then((result) => send(response, result))
      .catch(() => response.destroy())
}
