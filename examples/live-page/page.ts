// A page with one bar for each key of a topic. The browser gets the records with `ottla/web`.
// This server passes the events of the gateway on, so the gateway needs no `--allow-origin` for the page.
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

export interface Row {
  readonly name: string
  /** The length of the bar, in any unit. */
  readonly size: number
  readonly text: string
  readonly isAlarm?: boolean
}

export interface Page {
  readonly title: string
  /** The page has one row for each key of this topic. */
  readonly topic: string
  /** A file that exports `rowOf(key, value)`. */
  readonly rowFile: URL
}

const html = readFileSync(new URL('page.html', import.meta.url), 'utf8')

/** Serves the two files of the page, and the events of its topic, at http://127.0.0.1:PORT. */
export async function showPage({ title, topic, rowFile }: Page, gateway: string, port: number): Promise<Server> {
  const contents = `
    export { Gateway } from 'ottla/web'
    export { rowOf } from ${JSON.stringify(fileURLToPath(rowFile))}
    export const topic = ${JSON.stringify(topic)}`
  const stdin = { contents, resolveDir: import.meta.dirname }
  const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false })
  const server = createServer((request, response) => {
    const { url = '', headers } = request
    // A website can give its own name the address 127.0.0.1.
    if (!/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(headers.host ?? '')) return void response.writeHead(403).end()
    if (url.split('?')[0] === `/topics/${topic}/events`) return void forward(gateway, request, response)
    const isScript = url === '/page.js'
    response.setHeader('content-type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`)
    response.end(isScript ? outputFiles[0]!.text : html.replaceAll('TITLE', title))
  })
  return server.listen(port, '127.0.0.1', () => console.log(`${title}: http://127.0.0.1:${port}`))
}

async function forward(gateway: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const id = request.headers['last-event-id']
  const left = new AbortController()
  response.once('close', () => left.abort())
  try {
    const headers = typeof id === 'string' ? { 'last-event-id': id } : {}
    const { status, headers: got, body } = await fetch(gateway + request.url!, { headers, signal: left.signal })
    await pipeline(body!, response.writeHead(status, { 'content-type': got.get('content-type') ?? 'text/plain' }))
  } catch {
    // The page connects again by itself.
    if (response.headersSent) return
    response.writeHead(502).end(`No gateway at ${gateway}. \`ottla dev\` prints its address: pass it with --gateway`)
  }
}
