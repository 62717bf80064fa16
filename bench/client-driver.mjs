// Measures one client in a process of its own: node client-driver.mjs CLIENT ENTRY BOOTSTRAP TASK TOPIC COUNT [CODEC]
// Prints the records per second, and the processor time of this process for each record.
import { Socket } from 'node:net'
import { pathToFileURL } from 'node:url'

const [client, entry, bootstrap, task, topic, count, compression = 'none'] = process.argv.slice(2)
const COUNT = Number(count)
/** The first part of the records is not measured, because the code is still being compiled. */
const WARM_UP = COUNT / 4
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

let began = null
function begin() {
  began = { at: performance.now(), cpu: process.cpuUsage() }
}

function end() {
  const seconds = (performance.now() - began.at) / 1000
  const { user, system } = process.cpuUsage(began.cpu)
  const measured = COUNT - WARM_UP
  console.log(JSON.stringify({ perSecond: measured / seconds, cpuMicros: (user + system) / measured }))
  process.exit()
}

/** Counts records that were read. */
let seen = 0
function read(records) {
  seen += records
  if (began === null && seen >= WARM_UP) begin()
  if (seen >= COUNT) end()
}

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
const group = `${topic}-${process.pid}`
const clients = {
  ottla: ({ Kafka }) => {
    const kafka = new Kafka({ brokers: [bootstrap] })
    const producer = kafka.producer({ compression })
    const consumer = () => kafka.consumer({ groupId: group, topics: [topic], autoOffsetReset: 'earliest' })
    return {
      send: (messages) =>
        messages.length === 1 ? producer.send(topic, messages[0]) : producer.sendBatch(topic, messages),
      eachMessage: () => consumer().run({ eachRecord: () => read(1) }),
      eachBatch: () => consumer().run({ eachBatch: ({ records }) => read(records.length) }),
    }
  },
  kafkajs: (all) => {
    const { Kafka, logLevel } = all.default ?? all
    const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.ERROR })
    const producer = kafka.producer()
    const consumer = async (options) => {
      const one = kafka.consumer({ groupId: group })
      await one.connect()
      await one.subscribe({ topic, fromBeginning: true })
      await one.run(options)
    }
    return {
      connect: () => producer.connect(),
      send: (messages) => producer.send({ topic, messages, compression: CODECS.indexOf(compression) }),
      eachMessage: () => consumer({ eachMessage: async () => read(1) }),
      eachBatch: () => consumer({ eachBatch: async ({ batch }) => read(batch.messages.length) }),
    }
  },
  platformatic: ({ Consumer, Producer }) => {
    const options = { clientId: 'bench', bootstrapBrokers: [bootstrap] }
    const producer = new Producer({ ...options, autocreateTopics: true })
    return {
      send: (messages) =>
        producer.send({ compression, messages: messages.map(({ value }) => ({ topic, value: Buffer.from(value) })) }),
      eachMessage: async () => {
        const consumer = new Consumer({ ...options, groupId: group })
        const stream = await consumer.consume({ topics: [topic], mode: 'earliest' })
        for await (const _ of stream) read(1)
      },
    }
  },
  socket: ({ Kafka }) => {
    let repeat = null
    return {
      send: async (messages) => {
        repeat ??= await repeater(new Kafka({ brokers: [bootstrap] }), messages)
        await repeat()
      },
    }
  },
}

/**
 * Sends messages twice with Ottla's client, and notes the bytes of the second request. Returns a function that sends
 * these bytes again through a socket of its own, and resolves when the response arrives. No client can be faster.
 */
async function repeater(kafka, messages) {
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

const used = clients[client](await import(pathToFileURL(entry).href))

/** Sends COUNT records with `step`, which sends `size` of them. */
async function produce(size, step) {
  await used.connect?.()
  for (let sent = 0; sent < COUNT; sent += size) {
    if (began === null && sent >= WARM_UP) begin()
    await step()
  }
  end()
}

const tasks = {
  awaited: () => produce(1, () => used.send([message()])),
  hundred: () => produce(100, () => used.send(Array.from({ length: 100 }, message))),
  concurrent: () => produce(WINDOW, () => Promise.all(Array.from({ length: WINDOW }, () => used.send([message()])))),
  eachMessage: () => used.eachMessage(),
  eachBatch: () => used.eachBatch(),
}
await tasks[task]()
