const newrelic = require('newrelic')
const serve = require('./service.cjs')

const { agent } = newrelic
const transactions = []
agent.on('transactionFinished', (transaction) => transactions.push(transaction.getFullName()))

void serve({
  inRequest: (work) => newrelic.startBackgroundTransaction('request', work),
  activeTraceId: () => newrelic.getTraceMetadata().traceId,
}).then((messages) => {
  const metrics = agent.metrics._metrics.toJSON().map(([{ name }]) => name)
  const telemetry = [...transactions, ...metrics.filter((name) => name.includes('Kafka/')).sort()]
  process.stdout.write(JSON.stringify({ messages, telemetry }), () => process.exit())
})
