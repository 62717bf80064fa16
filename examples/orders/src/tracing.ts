import { context, propagation, SpanStatusCode, trace } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import { W3CTraceContextPropagator } from '@opentelemetry/core'
import { type ReadableSpan, TracerProvider } from '@opentelemetry/sdk-trace'

// The demo keeps all spans in memory. In production, use a BatchSpanProcessor with an exporter.
const spans: ReadableSpan[] = []
const nothing = async () => {}
const keep = { onStart: (span: ReadableSpan) => spans.push(span), onEnd() {}, forceFlush: nothing, shutdown: nothing }
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [keep] }))
context.setGlobalContextManager(new AsyncLocalStorageContextManager())
propagation.setGlobalPropagator(new W3CTraceContextPropagator())

/** Runs `work` in a new trace. Resolves to a function that renders the spans recorded so far. */
export function traced(name: string, work: () => Promise<unknown>): Promise<() => string> {
  return trace.getTracer('shop').startActiveSpan(name, async (span) => {
    await work().finally(() => span.end())
    return () => [name, ...linesBelow(span.spanContext().spanId, '  ')].join('\n')
  })
}

function linesBelow(parentId: string, indent: string): string[] {
  const children = spans.filter((span) => span.parentSpanContext?.spanId === parentId)
  return children.flatMap((span) => {
    const group = span.attributes['messaging.consumer.group.name']
    const failure = span.status.code === SpanStatusCode.ERROR ? ` failed: ${span.status.message}` : ''
    const line = `${indent}${span.name}${group ? ` (${group})` : ''}${failure}`
    return [line, ...linesBelow(span.spanContext().spanId, `${indent}  `)]
  })
}
