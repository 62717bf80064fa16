/**
 * Sends the files of the browser application. The build puts them into the folder `console` beside the code of the
 * command.
 */
import { readFile } from 'node:fs/promises'
import { SECURITY_HEADERS } from './headers.ts'

const ASSETS_DIR = new URL('./console/', import.meta.url)
const CONTENT_TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
}

/** `basePath` is the prefix below which browsers see the console, such as `/kafka`, or empty. */
export async function sendPage(path: string, basePath: string): Promise<Response> {
  const asset = /^\/assets\/([\w-]+\.(js|css|svg))$/.exec(path)
  // All other paths are pages. The application reads the path and shows the right one.
  const [name, type] = asset === null ? ['index.html', 'html'] : [asset[1]!, asset[2]!]
  let body: Buffer
  try {
    body = await readFile(new URL(name, ASSETS_DIR))
  } catch {
    const text =
      asset === null ? 'The console is not part of this build. Start Ottla with `npm start` or `npx ottla`.' : ''
    return new Response(`${text}\n`, { status: 404, headers: { ...SECURITY_HEADERS, 'content-type': 'text/plain' } })
  }
  if (asset === null) body = Buffer.from(body.toString().replaceAll('"/assets/', `"${basePath}/assets/`))
  const headers = {
    ...SECURITY_HEADERS,
    'content-type': CONTENT_TYPES[type]!,
    'content-length': String(body.length),
    // The name of an asset contains a hash of its content.
    'cache-control': asset === null ? 'no-cache' : 'public, max-age=31536000, immutable',
  }
  return new Response(body, { headers })
}
