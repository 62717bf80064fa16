// A page with one bar for each key of a topic. The browser gets the records from the gateway, with `ottla/web`.
import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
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

/** Serves the two files of the page at http://127.0.0.1:PORT. */
export async function showPage({ title, topic, rowFile }: Page, gateway: string, port: number): Promise<Server> {
  const contents = `
    export { Gateway } from 'ottla/web'
    export { rowOf } from ${JSON.stringify(fileURLToPath(rowFile))}
    export const settings = ${JSON.stringify({ gateway, topic })}`
  const stdin = { contents, resolveDir: import.meta.dirname }
  const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false })
  const server = createServer(({ url }, response) => {
    const isScript = url === '/page.js'
    response.setHeader('content-type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`)
    response.end(isScript ? outputFiles[0]!.text : html.replaceAll('TITLE', title))
  })
  return server.listen(port, '127.0.0.1', () => console.log(`${title}: http://127.0.0.1:${port}`))
}
