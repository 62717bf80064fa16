const tracer = require('dd-trace').init({ service: 'shop', startupLogs: false, experimental: { exporter: 'log' } })
const serve = require('./service.cjs')

// With an OpenTelemetry provider, the client's own spans would duplicate those of the agent.
new tracer.TracerProvider().register()

// The log exporter writes finished traces to standard output.
const spans = []
const print = process.stdout.write.bind(process.stdout)
process.stdout.write = (line) => spans.push(...JSON.parse(line).traces.flat())

void serve({
  inRequest: (work) => tracer.trace('request', work),
  activeTraceId: () => tracer.scope().active()?.context().toTraceId(),
}).then((messages) => {
  const telemetry = spans
    .filter(({ resource }) => resource.includes('orders'))
    .map(({ name, resource, meta, metrics }) => {
      const tags = Object.entries({ ...meta, ...metrics }).filter(([key]) => /^(kafka|messaging|span)\./.test(key))
      return { name, resource, ...Object.fromEntries(tags) }
    })
  print(JSON.stringify({ messages, telemetry }), () => process.exit())
})
