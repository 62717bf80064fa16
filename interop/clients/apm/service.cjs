// The application under each agent. Its arguments are the broker, and `require` or `import`.
const [broker, loader] = process.argv.slice(2)

/** Sends two messages inside `inRequest` and consumes them. Reports whether each handler continued the trace. */
module.exports = async function serve({ inRequest, activeTraceId }) {
  const { Kafka, logLevel } = loader === 'import' ? await import('kafkajs') : require('kafkajs')
  const kafka = new Kafka({ clientId: 'shop', brokers: [broker], logLevel: logLevel.NOTHING })
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 })]
  await Promise.all([producer.connect(), consumer.connect()])
  // New Relic learns the cluster id only from the metadata request of the first send.
  await producer.send({ topic: 'starts', messages: [{ value: 'started' }] })
  const traceId = await inRequest(async () => {
    await producer.send({ topic: 'orders', messages: [{ key: 'anna', value: 'a book' }] })
    await producer.sendBatch({ topicMessages: [{ topic: 'orders', messages: [{ value: 'a pen' }] }] })
    return activeTraceId()
  })
  const messages = []
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      const continuesTrace = Boolean(traceId) && activeTraceId() === traceId
      if (messages.push({ headers: Object.keys(message.headers).sort(), continuesTrace }) === 2) resolve()
    }
    consumer.run({ eachMessage }).catch(reject)
  })
  await Promise.all([producer.disconnect(), consumer.disconnect()])
  return messages
}
