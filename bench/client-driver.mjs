// Runs one client in its own process. clients.ts forks it with the arguments CLIENT ENTRY BOOTSTRAP and sends it jobs.
// The response to a job has the records per second, and the CPU time of this process (all threads) per record.
import { randomUUID } from 'node:crypto'
import { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

const [client, entry, bootstrap] = process.argv.slice(2)
const WINDOW = 1000
/** Different texts of 100 bytes, as programs send them. They exist before the measurement begins. */
const texts = Array.from({ length: 1000 }, (_, i) => {
  const order = {
    id: i * 7919,
    customer: `customer-${(i * 31) % 97}`,
    product: `book-${(i * 17) % 53}`,
    price: (i * 13) % 100,
  }
  return Buffer.from(JSON.stringify(order).padEnd(100)).toString()
})
let next = 0
const message = () => ({ value: texts[next++ % texts.length] })
const keys = Array.from({ length: 50_000 }, (_, i) => `customer-${i}`)
const keyedMessage = () => ({ key: keys[next % keys.length], value: texts[next++ % texts.length] })

/** Starts a measurement. The returned function ends it, given the number of records since the start. */
function stopwatch() {
  const startedAt = performance.now()
  const cpu = process.cpuUsage()
  return (records) => {
    const { user, system } = process.cpuUsage(cpu)
    return { perSecond: (1000 * records) / (performance.now() - startedAt), cpuMicros: (user + system) / records }
  }
}

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
/** Every producer uses `acks=all`. Consumers call `read` with the number of records that they have received. */
const clients = {
  ottla: ({ Kafka }, { topic, groupId, compression, from }) => {
    const kafka = new Kafka({ brokers: [bootstrap] })
    const producer = kafka.producer({ compression })
    const consumer = () => kafka.consumer({ groupId, topics: [topic], autoOffsetReset: from })
    return {
      send: (messages) =>
        messages.length === 1 ? producer.send(topic, messages[0]) : producer.sendBatch(topic, messages),
      eachMessage: (read) => consumer().run({ eachRecord: () => read(1) }),
      eachBatch: (read) => consumer().run({ eachBatch: ({ records }) => read(records.length) }),
      close: () => kafka.close(),
    }
  },
  kafkajs: (all, { topic, groupId, compression, from }) => {
    const { Kafka, logLevel } = all.default ?? all
    const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.ERROR })
    const producer = kafka.producer()
    const consumer = kafka.consumer({ groupId })
    const consume = async (options) => {
      await consumer.connect()
      await consumer.subscribe({ topic, fromBeginning: from === 'earliest' })
      await consumer.run(options)
    }
    return {
      connect: () => producer.connect(),
      send: (messages) => producer.send({ topic, messages, compression: CODECS.indexOf(compression) }),
      eachMessage: (read) => consume({ eachMessage: async () => read(1) }),
      eachBatch: (read) => consume({ eachBatch: async ({ batch }) => read(batch.messages.length) }),
      close: () => Promise.all([producer.disconnect(), consumer.disconnect()]),
    }
  },
  platformatic: ({ Consumer, Producer }, { topic, groupId, compression, from }) => {
    const options = { clientId: 'bench', bootstrapBrokers: [bootstrap] }
    const producer = new Producer({ ...options, acks: -1, autocreateTopics: true })
    const consumer = new Consumer({ ...options, groupId })
    const encode = ({ key, value }) => ({ topic, key: key && Buffer.from(key), value: Buffer.from(value) })
    return {
      send: (messages) => producer.send({ compression, messages: messages.map(encode) }),
      eachMessage: async (read) => {
        for await (const _ of await consumer.consume({ topics: [topic], mode: from })) read(1)
      },
      close: () => Promise.all([producer.close(), consumer.close(true)]),
    }
  },
  confluent: (all, { topic, groupId, from }) => {
    const { Kafka, logLevel } = all.default.KafkaJS
    const kafka = new Kafka({ kafkaJS: { brokers: [bootstrap], logLevel: logLevel.ERROR } })
    const producer = kafka.producer({ kafkaJS: { acks: -1 } })
    const consumer = kafka.consumer({ kafkaJS: { groupId, fromBeginning: from === 'earliest' } })
    return {
      connect: () => producer.connect(),
      send: (messages) => producer.send({ topic, messages }),
      eachMessage: async (read) => {
        await consumer.connect()
        await consumer.subscribe({ topic })
        await consumer.run({ eachMessage: async () => read(1) })
      },
      close: () => Promise.all([producer.disconnect(), consumer.disconnect()]),
    }
  },
  socket: ({ Kafka }, { topic }) => {
    let repeat = null
    return {
      send: async (messages) => {
        repeat ??= await repeater(new Kafka({ brokers: [bootstrap] }), topic, messages)
        await repeat()
      },
    }
  },
}

/**
 * Sends messages twice with Ottla's client, and notes the bytes of the second request. Returns a function that sends
 * these bytes again through a socket of its own, and resolves when the response arrives. No client can be faster.
 */
async function repeater(kafka, topic, messages) {
  const producer = kafka.producer({ idempotent: false })
  await producer.sendBatch(topic, messages)
  const chunks = []
  const write = Reflect.get(Socket.prototype, 'write')
  Socket.prototype.write = function (chunk, ...others) {
    chunks.push(Buffer.from(chunk))
    return write.call(this, chunk, ...others)
  }
  await producer.sendBatch(topic, messages)
  Socket.prototype.write = write
  await kafka.close()
  const frame = Buffer.concat(chunks)
  let answered = null
  const [host, port] = bootstrap.split(':')
  const socket = new Socket({ onread: { buffer: Buffer.alloc(64 * 1024), callback: () => answered() } })
  socket.connect({ host, port: Number(port), noDelay: true })
  return () =>
    new Promise((resolve) => {
      answered = resolve
      socket.write(frame)
    })
}

/** Sends `count` records with `step`, which sends `size` of them. The first quarter warms up the compiler. */
async function produce(used, count, size, step) {
  await used.connect?.()
  let stop = null
  for (let sent = 0; sent < count; sent += size) {
    if (sent >= count / 4) stop ??= stopwatch()
    await step()
  }
  return stop(0.75 * count)
}

/** Reads `count` records. The first quarter warms up the compiler. */
function consume(run, count) {
  return new Promise((resolve, reject) => {
    let seen = 0
    let stop = null
    run((records) => {
      seen += records
      if (seen >= count / 4) stop ??= stopwatch()
      if (seen >= count) resolve(stop(0.75 * count))
    }).catch(reject)
  })
}

/** Connects and loads the metadata, so that the measurement includes neither. */
async function prepareProducer(used) {
  await used.connect?.()
  await used.send([keyedMessage()])
}

/** Keeps 50 calls of 100 records in flight, so that neither round trips nor a linger time limit the client. */
async function producePeak(used, { durationMs }) {
  await prepareProducer(used)
  const stop = stopwatch()
  const deadline = performance.now() + durationMs
  let acknowledged = 0
  const loop = async () => {
    while (performance.now() < deadline) {
      await used.send(Array.from({ length: 100 }, keyedMessage))
      acknowledged += 100
    }
  }
  await Promise.all(Array.from({ length: 50 }, loop))
  return stop(acknowledged)
}

/** Open loop: calls `send` once per record on a fixed schedule, without waiting for acknowledgements. */
async function produceSteady(used, { rate, durationMs }) {
  await prepareProducer(used)
  const stop = stopwatch()
  const startedAt = performance.now()
  const calls = []
  for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs = performance.now() - startedAt) {
    while (calls.length < (rate * elapsedMs) / 1000) calls.push(used.send([keyedMessage()]))
    await sleep(1)
  }
  await Promise.all(calls)
  return stop(calls.length)
}

/**
 * Reads `count` records, but for at most `durationMs` after the first one. The measurement includes joining the group:
 * a client may have prefetched most of the backlog by the time it delivers a record.
 */
function consumeBacklog(used, { count, durationMs }) {
  return new Promise((resolve, reject) => {
    const stop = stopwatch()
    let seen = 0
    const finish = () => resolve(stop(seen))
    const read = () => {
      if (++seen === 1) setTimeout(finish, durationMs)
      if (seen === count) finish()
    }
    used.eachMessage(read).catch(reject)
  })
}

/** Follows a topic that another process writes. Skips the first records, which accumulate while the consumer starts. */
function consumeSteady(used, { durationMs }) {
  return new Promise((resolve, reject) => {
    let seen = 0
    const measure = () => {
      const skipped = seen
      const stop = stopwatch()
      setTimeout(() => resolve(stop(seen - skipped)), durationMs)
    }
    const read = () => {
      if (++seen === 1) setTimeout(measure, 300)
    }
    used.eachMessage(read).catch(reject)
  })
}

const tasks = {
  awaited: (used, { count }) => produce(used, count, 1, () => used.send([message()])),
  hundred: (used, { count }) => produce(used, count, 100, () => used.send(Array.from({ length: 100 }, message))),
  concurrent: (used, { count }) =>
    produce(used, count, WINDOW, () => Promise.all(Array.from({ length: WINDOW }, () => used.send([message()])))),
  eachMessage: (used, { count }) => consume(used.eachMessage, count),
  eachBatch: (used, { count }) => consume(used.eachBatch, count),
  fill: (used, { count }) =>
    produce(used, count, 10_000, () => used.send(Array.from({ length: 10_000 }, keyedMessage))),
  producePeak,
  produceSteady,
  consumeBacklog,
  consumeSteady,
}

const library = await import(pathToFileURL(entry).href)

async function runJob(job) {
  const { task, topic, codec: compression = 'none' } = job
  const from = task === 'consumeSteady' ? 'latest' : 'earliest'
  const used = clients[client](library, { topic, groupId: randomUUID(), compression, from })
  const result = await tasks[task](used, job)
  // Some consumers idle for seconds until their last fetch returns. That does not disturb the next job.
  await Promise.race([used.close?.(), sleep(300)])
  process.send(result)
}

process.on('message', (job) => void runJob(job))
process.on('disconnect', () => process.exit())
