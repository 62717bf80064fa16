// An application that has OpenTelemetry's instrumentation for KafkaJS: node instrumented.cjs BROKER. It prints its spans.
const { KafkaJsInstrumentation } = require('@opentelemetry/instrumentation-kafkajs')
const { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } = require('@opentelemetry/sdk-trace-node')

const exporter = new InMemorySpanExporter()
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register()
new KafkaJsInstrumentation().enable()
const { Kafka, KafkaJSError, logLevel } = require('kafkajs')

async function main() {
  const kafka = new Kafka({ brokers: [process.argv[2]], logLevel: logLevel.ERROR })
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: 'traced' })]
  await producer.send({ topic: 'traced', messages: [{ value: 'a' }] })
  await consumer.subscribe({ topic: 'traced', fromBeginning: true })
  await new Promise((resolve) => void consumer.run({ eachMessage: async () => resolve() }))
  await Promise.all([producer.disconnect(), consumer.disconnect()])
  const spans = exporter.getFinishedSpans().map((span) => `${span.name} by ${span.instrumentationScope.name}`)
  console.log(JSON.stringify({ spans, sameError: require('kafkajs/src/errors').KafkaJSError === KafkaJSError }))
}

void main()
