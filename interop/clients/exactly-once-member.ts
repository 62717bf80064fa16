// A member that consumer-groups.test.ts kills and freezes. Arguments: BOOTSTRAP TOPIC PROTOCOL.
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka } from '@ottla/client'

const [bootstrap, topic, protocol] = process.argv.slice(2) as [string, string, 'classic' | 'consumer']
const kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
process.once('SIGTERM', () => void kafka.close())

await kafka
  .consumer({
    groupId: topic,
    groupProtocol: protocol,
    topics: [topic],
    autoOffsetReset: 'earliest',
    sessionTimeoutMs: 6000,
    heartbeatIntervalMs: 500,
    exactlyOnce: true,
    retry: { delaysMs: [100], deadLetterTopic: `${topic}.dead` },
  })
  .run({
    transform: async ({ value, attempt }, output) => {
      const id = Number(value)
      // The broker rejects the output of the first record.
      await output.send(`${topic}.out`, { key: value, value: id === 0 ? Buffer.alloc(2_000_000) : value })
      await sleep(5)
      console.log(id)
      if (id % 10 === 9 || (id % 10 === 5 && attempt === 1)) throw new Error('declined')
    },
  })
