import { HttpClient } from '@ottla/http-client'
import * as v from 'valibot'
import type { QueryResponse } from './messages.ts'

type Send = (server: string, path: string) => Promise<{ readonly status: number; readonly text: string } | null>

const Window = v.object({ start: v.number(), end: v.number() })
const Entry = v.object({ key: v.string(), value: v.string(), timestamp: v.number(), window: v.exactOptional(Window) })
const EntriesJson = v.pipe(v.string(), v.parseJson(), v.array(Entry))

const http = new HttpClient({ timeoutMs: 10_000, isPeer: true })
const sendOverHttp: Send = (server, path) => http.send({ url: `http://${server}`, path }).catch(() => null)

/** Reads a store partition of another process. Resolves to undefined without a valid response. */
export async function queryPeer(
  server: string,
  path: string,
  send: Send = sendOverHttp,
): Promise<QueryResponse | undefined> {
  const response = await send(server, path)
  if (response?.status !== 200) return undefined
  const { success, output } = v.safeParse(EntriesJson, response.text)
  return success ? output : undefined
}
