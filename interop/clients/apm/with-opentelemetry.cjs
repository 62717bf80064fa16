const { trace } = require('@opentelemetry/api')
const { KafkaJsInstrumentation } = require('@opentelemetry/instrumentation-kafkajs')
const { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } = require('@opentelemetry/sdk-trace-node')
const serve = require('./service.cjs')

const exporter = new InMemorySpanExporter()
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register()
if (process.argv[3] === 'import') {
  const parent = require('node:url').pathToFileURL(__filename)
  require('node:module').register('@opentelemetry/instrumentation/hook.mjs', parent)
}
new KafkaJsInstrumentation().enable()

void serve({
  inRequest: (work) => trace.getTracer('shop').startActiveSpan('request', work),
  activeTraceId: () => trace.getActiveSpan()?.spanContext().traceId,
}).then((messages) => {
  const telemetry = exporter
    .getFinishedSpans()
    .filter(({ name }) => name.includes('orders'))
    .map(({ name, instrumentationScope, attributes }) => ({ name, scope: instrumentationScope.name, attributes }))
  console.log(JSON.stringify({ messages, telemetry }))
})
