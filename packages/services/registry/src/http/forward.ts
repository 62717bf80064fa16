import { once } from 'node:events'
import http, { type IncomingMessage } from 'node:http'
import https from 'node:https'
import { text } from 'node:stream/consumers'
import { RegistryError } from '../errors.ts'

/**
 * Says that another registry has sent the request on. It must not go further, because two registries could send it to
 * each other forever.
 */
const FORWARDED = 'x-forward'
const TIMEOUT_MS = 60_000
const PASSED: readonly string[] = ['accept', 'content-type', 'authorization']

/** Sends a request to the primary registry, and returns its response. `ca` has signed its certificate. */
export async function forward(
  primary: string,
  ca: string | Buffer | undefined,
  { url, method, headers }: Request,
  body: Buffer,
): Promise<{ readonly status: number; readonly text: string }> {
  if (headers.has(FORWARDED)) {
    throw new RegistryError(50003, `another registry took this one for the primary, but that is ${primary}`)
  }
  const passed: Record<string, string> = { [FORWARDED]: 'true', 'content-length': String(body.length) }
  for (const name of PASSED) if (headers.has(name)) passed[name] = headers.get(name)!
  const { pathname, search } = new URL(url)
  const target = new URL(pathname + search, primary)
  const options = { method, headers: passed, timeout: TIMEOUT_MS, ...(ca === undefined ? {} : { ca }) }
  try {
    const sent = target.protocol === 'https:' ? https.request(target, options) : http.request(target, options)
    sent.on('timeout', () => sent.destroy(new Error(`no response within ${TIMEOUT_MS / 1000} seconds`)))
    sent.end(body)
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return { status: response.statusCode!, text: await text(response) }
  } catch (error) {
    throw new RegistryError(50003, `the primary registry ${primary} does not respond: ${(error as Error).message}`)
  }
}
