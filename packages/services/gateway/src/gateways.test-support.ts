/** Clusters with real gateways in front of them. */

import { startGateway } from '@ottla/host/services'
import { openForTest, type ServiceCluster, startCluster } from '@ottla/host/test-support'
import type { StartKafkaOptions } from '@ottla/testing'
import { onTestFinished } from 'vitest'

export { basic, SECURED } from '@ottla/host/test-support'

type Served = Awaited<ReturnType<typeof startGateway>>

export interface Setup extends ServiceCluster {
  /** The first gateway. */
  readonly url: string
  /** Starts one more, with the same secret. */
  readonly another: (more?: Partial<Parameters<typeof startGateway>[0]>) => Promise<Served>
}

export async function setUp(options: StartKafkaOptions = {}): Promise<Setup> {
  const started = await startCluster(options)
  const another: Setup['another'] = (more) =>
    openForTest(
      startGateway({ ...started.serviceOptions, secret: 's'.repeat(32), revalidationIntervalMs: 200, ...more }),
    )
  return { ...started, url: (await another()).url, another }
}

export interface Answer {
  readonly status: number
  readonly text: string
  /** The type has the fields that tests look into. */
  readonly json: {
    readonly error_code?: number
    readonly token: string
    readonly base_uri: string
    readonly offsets: readonly { readonly partition: number }[]
    readonly records: readonly { readonly value: unknown }[]
    readonly data: readonly { readonly cluster_id: string }[]
  }
}

/** `request` is like `POST http://…`. A string as `body` is sent as it is. */
export async function ask(request: string, body?: unknown, headers: Record<string, string> = {}): Promise<Answer> {
  const [method, url] = request.split(' ') as [string, string]
  const sent = body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }
  const response = await fetch(url, { method, headers: { 'content-type': 'application/json', ...headers }, ...sent })
  const text = await response.text()
  const isJson = response.headers.get('content-type')?.includes('json') === true && !text.includes('}\r\n{')
  return { status: response.status, text, json: JSON.parse(isJson ? text : 'null') as Answer['json'] }
}

export interface Sent {
  readonly event?: string
  readonly id?: string
  readonly data?: string
}

export interface Stream {
  /** The id before the first event. */
  readonly firstId: string
  /** The next events with data. Fewer if the stream ends. */
  take(count: number): Promise<Sent[]>
  close(): void
}

export async function listen(url: string, headers: Record<string, string> = {}): Promise<Stream> {
  const response = await fetch(url, { headers })
  if (!response.ok) throw new Error(await response.text())
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
  const close = (): void => void reader.cancel().catch(() => {})
  onTestFinished(close)
  let blocks = [] as string[]
  let rest = ''
  const next = async (): Promise<Sent | null> => {
    while (blocks.length === 0) {
      const { done, value } = await reader.read()
      if (done) return null
      rest += value
      // Splitting after every chunk of a large event would take quadratic time.
      if (!value.includes('\n')) continue
      blocks = rest.split('\n\n')
      rest = blocks.pop()!
    }
    const lines = blocks.shift()!.split(/\r|\n/)
    return Object.fromEntries(lines.map((line) => [line.split(':', 1)[0], line.slice(line.indexOf(':') + 2)])) as Sent
  }
  const take = async (count: number): Promise<Sent[]> => {
    const taken: Sent[] = []
    while (taken.length < count) {
      const one = await next()
      if (one === null) break
      if (one.data !== undefined) taken.push(one)
    }
    return taken
  }
  return { firstId: (await next())!.id!, take, close }
}

/** The value of each record, and the type of each other event. */
export function valuesOf(events: readonly Sent[]): unknown[] {
  return events.map(({ event, data }) => event ?? (JSON.parse(data!) as { value: unknown }).value)
}
