/** Sends the files of the browser application. The build puts them into the folder `console` beside the code of the command. */
import { readFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { SECURITY_HEADERS } from './headers.ts'

const FOLDER = new URL('./console/', import.meta.url)
const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
}

export async function sendPage(request: IncomingMessage, response: ServerResponse, path: string): Promise<void> {
  const asset = /^\/assets\/([\w-]+\.(js|css|svg))$/.exec(path)
  // All other paths are pages. The application reads the path and shows the right one.
  const [name, type] = asset === null ? ['index.html', 'html'] : [asset[1]!, asset[2]!]
  let body: Buffer
  try {
    body = await readFile(new URL(name, FOLDER))
  } catch {
    const text =
      asset === null ? 'The console is not part of this build. Start Ottla with `npm start` or `npx ottla`.' : ''
    response.writeHead(404, { ...SECURITY_HEADERS, 'content-type': 'text/plain' }).end(`${text}\n`)
    return
  }
  response.writeHead(200, {
    ...SECURITY_HEADERS,
    'content-type': TYPES[type]!,
    'content-length': body.length,
    // The name of an asset contains a hash of its content.
    'cache-control': asset === null ? 'no-cache' : 'public, max-age=31536000, immutable',
  })
  response.end(request.method === 'HEAD' ? undefined : body)
}
