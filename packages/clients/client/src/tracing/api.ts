/**
 * OpenTelemetry as the application has registered it. Its API keeps the providers under a global symbol, so that all
 * its copies in a process find them. Reading that symbol needs no dependency, works in a bundle, and sees an SDK that
 * starts late. The types are the parts of API version 1 that this client uses.
 */

export interface Context {
  getValue(key: symbol): unknown
  setValue(key: symbol, value: unknown): Context
  deleteValue(key: symbol): Context
}

export type Attributes = Record<string, string | number | boolean | undefined>

export interface Span {
  spanContext(): object
  setAttributes(attributes: Attributes): unknown
  setStatus(status: { readonly code: number; readonly message: string }): unknown
  recordException(error: Error | string): void
  end(): void
}

interface SpanOptions {
  readonly kind: number
  readonly attributes: Attributes
  readonly links: readonly { readonly context: object }[]
}

interface Getter<C> {
  keys(carrier: C): string[]
  get(carrier: C, key: string): string | undefined
}

export interface OpenTelemetry {
  readonly trace: {
    getTracer(name: string): { startSpan(name: string, options: SpanOptions, parent: Context): Span }
  }
  readonly context?: { active(): Context; with<T>(context: Context, run: () => T): T }
  readonly propagation?: {
    inject<C>(context: Context, carrier: C, setter: { set(carrier: C, key: string, value: string): void }): void
    extract<C>(context: Context, carrier: C, getter: Getter<C>): Context
  }
}

const API_SYMBOL = Symbol.for('opentelemetry.js.api.1')
const SPAN_KEY = Symbol.for('OpenTelemetry Context Key SPAN')

export const SPAN_KIND = { producer: 3, consumer: 4 } as const
export const STATUS_ERROR = 2

/** null while the application has no tracer provider. */
export function openTelemetry(): OpenTelemetry | null {
  const api = (globalThis as { [API_SYMBOL]?: Partial<OpenTelemetry> })[API_SYMBOL]
  return api?.trace === undefined ? null : (api as OpenTelemetry)
}

export function spanIn(context: Context): Span | undefined {
  return context.getValue(SPAN_KEY) as Span | undefined
}

export function withSpan(context: Context, span: Span): Context {
  return context.setValue(SPAN_KEY, span)
}

function contextWith(values: ReadonlyMap<symbol, unknown>): Context {
  return {
    getValue: (key) => values.get(key),
    setValue: (key, value) => contextWith(new Map(values).set(key, value)),
    deleteValue: (key) => contextWith(new Map([...values].filter(([otherKey]) => otherKey !== key))),
  }
}

export const ROOT_CONTEXT: Context = contextWith(new Map())
