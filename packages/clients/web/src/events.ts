/** Server-sent events with `fetch`. `EventSource` cannot send a token, and gives up after an error of a proxy. */
import {
  backOff,
  type Call,
  type Connection,
  type ErrorBody,
  GatewayError,
  MAX_RESPONSE_CHARS,
  throwTooLong,
  wrapNetworkError,
} from './connection.ts'
import { parse } from './json.ts'

/** The gateway sends a keep-alive every 15 s. */
const IDLE_TIMEOUT_MS = 45_000

/** Offsets whose records are unavailable, for example because retention has deleted them. `to` is exclusive. */
export interface Gap {
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly to: number
  readonly reason: string
}

export interface EventOptions {
  /** Default `latest`. `state` begins with the last record of each key. */
  readonly from?: 'latest' | 'earliest' | 'state' | Date
  /** Resumes after the record with this `cursor`. Takes precedence over `from`. */
  readonly cursor?: string
  /** Only records with these keys. */
  readonly keys?: readonly string[]
  /** Ends the stream without an error. */
  readonly signal?: AbortSignal
  /** Called for each connection. From then on, no new record is missed. */
  readonly onOpen?: () => void
  /** With `state`: called when the state is complete. */
  readonly onReady?: () => void
  /** Without it, a gap ends the stream with GatewayError 410. */
  readonly onGap?: (gap: Gap) => void
  /** Called with the reason before each new attempt to connect. */
  readonly onRetry?: (error: GatewayError) => void
}

interface RecordPosition {
  readonly partition: number
  readonly offset: number
}

/** Yields the records with their cursors. */
export async function* follow<R extends RecordPosition>(
  connection: Connection,
  path: string,
  query: NonNullable<Call['query']>,
  options: EventOptions,
): AsyncGenerator<R & { readonly cursor: string }, void> {
  const { signal } = options
  const selection = selectionQuery(options)
  let { cursor } = options
  /** For deduplication: with many partitions, not every event has an id, so a reconnect can repeat records. */
  const offsets: number[] = []
  for (let failures = 0; signal?.aborted !== true; failures++) {
    const all = [...query, ...selection, ['cursor', cursor]] as typeof query
    try {
      let isOpen = false
      for await (const { event, id, data } of readEvents(connection, path, all, signal)) {
        cursor = id ?? cursor
        if (!isOpen) options.onOpen?.()
        else if (event !== 'end') failures = 0
        isOpen = true
        const value = data === undefined ? null : parse(data)
        if (event !== undefined) handleControlEvent(connection, event, value, options)
        const record = event === undefined ? (value as R | null) : null
        if (record === null || !recordOffsetIfNew(offsets, record)) continue
        yield { ...record, cursor: cursor! }
        if (signal?.aborted as boolean) return
      }
    } catch (error) {
      if (signal?.aborted as boolean) return
      if (!isRetriable(error)) throw error
      options.onRetry?.(error)
      await backOff(failures, signal)
    }
  }
}

function selectionQuery({ from, keys }: EventOptions): NonNullable<Call['query']> {
  if (keys?.length === 0) throw new RangeError('`keys` must not be empty. Omit it to receive all keys')
  const start = from instanceof Date ? from.toISOString() : from
  return [['from', start], ...(keys ?? []).map((key) => ['key', key] as const)]
}

/** Records the partition's latest offset. Returns false for a duplicate. */
function recordOffsetIfNew(offsets: number[], { partition, offset }: RecordPosition): boolean {
  if (offset <= (offsets[partition] ?? -1)) return false
  offsets[partition] = offset
  return true
}

function isRetriable(error: unknown): error is GatewayError {
  return error instanceof GatewayError && error.retriable
}

function handleControlEvent(
  connection: Connection,
  event: string,
  value: unknown,
  { onReady, onGap }: EventOptions,
): void {
  if (event === 'ready') onReady?.()
  if (event === 'gap') {
    if (onGap === undefined) throw new GatewayError(410, `records are missing: ${JSON.stringify(value)}`)
    onGap(value as Gap)
  }
  if (event === 'end') {
    const error = new GatewayError((value as ErrorBody).error_code, (value as ErrorBody).message)
    throw error.status === 401 && connection.renew() ? new GatewayError(0, error.message, error) : error
  }
}

/** Yields the events of one connection, and always ends by throwing. The gateway sends each field on one line. */
async function* readEvents(
  connection: Connection,
  path: string,
  query: NonNullable<Call['query']>,
  signal: AbortSignal | undefined,
): AsyncGenerator<Partial<Record<string, string>>> {
  const controller = new AbortController()
  const abort = (): void => controller.abort(new GatewayError(0, 'timed out waiting for data from the gateway'))
  const withIdleTimeout = <T>(work: Promise<T>): Promise<T> => {
    const timer = setTimeout(abort, IDLE_TIMEOUT_MS)
    return work.finally(() => clearTimeout(timer))
  }
  signal?.addEventListener('abort', abort)
  try {
    const response = await withIdleTimeout(connection.request(path, { query, signal: controller.signal }))
    if (response.headers.get('content-type')?.startsWith('text/event-stream') !== true) {
      throw new GatewayError(404, `${response.url} is not a gateway: it did not return an event stream`)
    }
    const reader = (response.body as ReadableStream<Uint8Array>).getReader()
    const decoder = new TextDecoder()
    for (let rest = ''; ;) {
      const { done, value } = await withIdleTimeout(wrapNetworkError(reader.read(), controller.signal))
      if (done) throw new GatewayError(0, 'the event stream ended unexpectedly')
      const blocks = (rest + decoder.decode(value, { stream: true })).split('\n\n')
      rest = blocks.pop()!
      if (rest.length > MAX_RESPONSE_CHARS) throwTooLong()
      for (const block of blocks) {
        yield Object.fromEntries(
          block.split('\n').map((line) => [line.split(':', 1)[0], line.slice(line.indexOf(':') + 2)]),
        )
      }
    }
  } finally {
    signal?.removeEventListener('abort', abort)
    abort()
  }
}
