/** The spans of producers and consumers, by OpenTelemetry's semantic conventions for messaging. */
import type { EncryptionObserver } from '@ottla/base'
import type { Engine } from '../engine/engine.ts'
import { DEFAULT_CLIENT_ID } from '../engine/options.ts'
import type { RecordMetadata } from '../producer/pending-send.ts'
import type { ProducerRecord } from '../producer/record.ts'
import {
  type Attributes,
  type Context,
  type OpenTelemetry,
  openTelemetry,
  ROOT_CONTEXT,
  SPAN_KIND,
  type Span,
  STATUS_ERROR,
  spanIn,
  withSpan,
} from './api.ts'
import { DecryptedTopics } from './decrypted-topics.ts'

type Headers = Readonly<Record<string, unknown>>
type OutgoingRecord = ProducerRecord<unknown, unknown>

/** The fields of a consumed record that a span needs. */
export interface IncomingRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly key: unknown
  readonly value: unknown
  readonly headers: Headers
}

/** Longer headers are not trace context: W3C limits baggage to this size. */
const MAX_HEADER_BYTES = 8192
const MAX_KEY_BYTES = 256
const decoder = new TextDecoder()

/** The context of the span that processes a record, or in which a record is to be sent. */
const contexts = new WeakMap<object, Context>()

/**
 * Runs a function in the trace of a consumed record. Spans that it starts, and records that it sends, then belong to
 * that trace. You need it in `for await` and in `eachBatch`, but not in `eachRecord`. Without OpenTelemetry, it only
 * calls the function.
 */
export function inTraceOf<T>(record: { readonly headers?: Headers | undefined }, run: () => T): T {
  const api = openTelemetry()
  if (api?.context === undefined) return run()
  return api.context.with(contexts.get(record) ?? extract(api, record.headers), run)
}

export class OpenSpan {
  readonly #api: OpenTelemetry
  readonly #span: Span
  readonly #context: Context
  readonly #redact: (error: Error) => Error
  #hasEnded = false

  constructor(api: OpenTelemetry, span: Span, parent: Context, redact: (error: Error) => Error) {
    this.#redact = redact
    this.#api = api
    this.#span = span
    this.#context = withSpan(parent, span)
  }

  /** Calls `run` with this span active, even if the span has ended. */
  enter<T>(run: () => T): T {
    return this.#api.context === undefined ? run() : this.#api.context.with(this.#context, run)
  }

  /** Calls `run` in this span, and ends the span with its result. */
  async around<T>(run: () => T): Promise<Awaited<T>> {
    try {
      const result = await this.enter(run)
      this.end()
      return result
    } catch (error) {
      this.fail(error)
      throw error
    }
  }

  /** Makes this span the parent of the record's later `send` or `inTraceOf` spans. */
  adopt(record: object): this {
    contexts.set(record, this.#context)
    return this
  }

  /** Returns the headers with this span as their trace context. */
  inject(headers: OutgoingRecord['headers']): NonNullable<OutgoingRecord['headers']> {
    const own: Record<string, string> = {}
    this.#api.propagation?.inject(this.#context, own, HEADER_SETTER)
    // `tracestate` belongs to the parent being replaced.
    const { tracestate: _, ...others } = headers ?? {}
    return { ...('traceparent' in own ? others : headers), ...own }
  }

  end(attributes?: Attributes): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    if (attributes !== undefined) this.#span.setAttributes(attributes)
    this.#span.end()
  }

  fail(thrown: unknown): void {
    if (this.#hasEnded) return
    const error = thrown instanceof Error ? thrown : new Error(String(thrown))
    const reported = this.#redact(error)
    this.#span.recordException(reported)
    this.#span.setStatus({ code: STATUS_ERROR, message: reported.message })
    this.end({ 'error.type': error.name === 'KafkaError' ? (error as Error & { code: string }).code : error.name })
  }
}

/** Creates the spans of one producer or consumer. Without OpenTelemetry, the methods return null. */
export class Spans {
  readonly decrypted: DecryptedTopics = new DecryptedTopics()
  readonly #isEnabled: boolean
  readonly #attributes: Attributes

  constructor({ options }: Engine, groupId?: string, isEnabled = true) {
    this.#isEnabled = isEnabled && options.tracing !== false
    this.#attributes = {
      'messaging.system': 'kafka',
      'messaging.client.id': options.clientId ?? DEFAULT_CLIENT_ID,
      ...(groupId === undefined ? {} : { 'messaging.consumer.group.name': groupId }),
    }
  }

  get isActive(): boolean {
    return this.#isEnabled && openTelemetry() !== null
  }

  /** The span is a child of the record's `send` span, and not of whatever was active when the consumer started. */
  process(record: IncomingRecord): OpenSpan | null {
    const api = this.#isEnabled ? openTelemetry() : null
    if (api === null) return null
    const parent = extract(api, record.headers)
    const content = this.decrypted.hasDecryptedKeys(record.topic) ? { value: record.value } : record
    const attributes = { ...positionAttributes(record), ...contentAttributes(content) }
    return this.#start(api, 'process', record.topic, attributes, parent, [parent]).adopt(record)
  }

  /** One span for records of one partition. They have different traces, so it has a link to each, and no parent. */
  processBatch(records: readonly IncomingRecord[]): OpenSpan | null {
    const api = this.#isEnabled ? openTelemetry() : null
    if (api === null) return null
    const { topic, partition } = records[0]!
    const attributes = {
      ...positionAttributes({ partition, offset: null }),
      'messaging.batch.message_count': records.length,
    }
    const parents = records.map(({ headers }) => extract(api, headers))
    return this.#start(api, 'process', topic, attributes, parents.length === 1 ? parents[0]! : ROOT_CONTEXT, parents)
  }

  /**
   * Calls `send` with trace context injected into each record. Without an active span, a record continues the trace in
   * its headers. With `onlyAdopted`, only records passed to `OpenSpan.adopt` are traced.
   */
  async send<R extends OutgoingRecord>(
    topic: string,
    records: readonly R[],
    onlyAdopted: boolean,
    send: (records: readonly R[], encryption: EncryptionObserver) => Promise<RecordMetadata[]>,
  ): Promise<RecordMetadata[]> {
    const api = openTelemetry()!
    const active = api.context?.active() ?? ROOT_CONTEXT
    const spans = records.map((record) => {
      const adopted = onlyAdopted ? contexts.get(record) : active
      if (adopted === undefined) return null
      const parent = spanIn(adopted) === undefined ? extract(api, record.headers, adopted) : adopted
      return this.#start(api, 'send', topic, contentAttributes({ value: record.value }), parent, [])
    })
    // Keys are added last, because only a serde that has finished can tell whether it encrypts them.
    let hidesKeys = false
    const encryption: EncryptionObserver = {
      encrypted: ({ part }) => {
        hidesKeys ||= part === 'key'
      },
      decrypted: () => {},
    }
    try {
      const stored = await send(
        records.map((record, index) =>
          spans[index] ? { ...record, headers: spans[index].inject(record.headers) } : record,
        ),
        encryption,
      )
      for (const [index, span] of spans.entries()) {
        span?.end({ ...positionAttributes(stored[index]!), ...(hidesKeys ? {} : contentAttributes(records[index]!)) })
      }
      return stored
    } catch (error) {
      for (const span of spans) span?.fail(error)
      throw error
    }
  }

  #start(
    api: OpenTelemetry,
    operation: 'send' | 'process',
    topic: string,
    own: Attributes,
    parent: Context,
    linked: readonly Context[],
  ): OpenSpan {
    const attributes = {
      ...this.#attributes,
      'messaging.destination.name': topic,
      'messaging.operation.name': operation,
      'messaging.operation.type': operation,
      ...own,
    }
    const links = linked.flatMap((context) => spanIn(context) ?? []).map((span) => ({ context: span.spanContext() }))
    const kind = operation === 'send' ? SPAN_KIND.producer : SPAN_KIND.consumer
    const span = api.trace.getTracer('ottla').startSpan(`${operation} ${topic}`, { kind, attributes, links }, parent)
    return new OpenSpan(api, span, parent, (error) => this.decrypted.redact(topic, error))
  }
}

/** Lets a record that has no span of its own continue the trace of its headers when it is sent. */
export function adoptByHeaders(record: object): void {
  contexts.set(record, ROOT_CONTEXT)
}

/** Lets a record that is sent later continue the trace that is active now. */
export function adoptActiveSpan(record: object): void {
  const active = openTelemetry()?.context?.active()
  if (active !== undefined) contexts.set(record, active)
}

function positionAttributes({
  partition,
  offset,
}: {
  readonly partition: number
  readonly offset: number | null
}): Attributes {
  const id = { 'messaging.destination.partition.id': String(partition) }
  return offset === null ? id : { ...id, 'messaging.kafka.offset': offset }
}

function contentAttributes({ key, value }: { readonly key?: unknown; readonly value: unknown }): Attributes {
  const text = typeof key === 'number' || typeof key === 'bigint' ? String(key) : textOf(key, MAX_KEY_BYTES)
  return {
    ...(text === undefined || /[\p{Cc}\ufffd]/u.test(text) ? {} : { 'messaging.kafka.message.key': text }),
    ...(value === null ? { 'messaging.kafka.message.tombstone': true } : {}),
  }
}

function textOf(value: unknown, maxLength: number): string | undefined {
  if (typeof value === 'string') return value.length <= maxLength ? value : undefined
  return ArrayBuffer.isView(value) && value.byteLength <= maxLength ? decoder.decode(value as Uint8Array) : undefined
}

function extract(api: OpenTelemetry, headers: Headers | undefined, into: Context = ROOT_CONTEXT): Context {
  return headers === undefined ? into : (api.propagation?.extract(into, headers, HEADER_GETTER) ?? into)
}

const HEADER_GETTER = {
  keys: (headers: Headers): string[] => Object.keys(headers),
  get: (headers: Headers, name: string): string | undefined => textOf([headers[name]].flat().at(-1), MAX_HEADER_BYTES),
}

const HEADER_SETTER = {
  set: (headers: Record<string, string>, name: string, value: string): void => {
    headers[name] = value
  },
}
