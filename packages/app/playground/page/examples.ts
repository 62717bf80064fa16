/** The initial contents of the editors. */
import type { ProgramName } from '../src/messages.ts'

export const EXAMPLES: Readonly<Record<ProgramName, string>> = {
  producer: `import { setTimeout } from 'node:timers/promises'
import { Kafka } from 'ottla/client'

const brokers = ['broker-1:9092', 'broker-2:9092', 'broker-3:9092']
const producer = new Kafka({ brokers }).producer()

for (let number = 1; ; number++) {
  const order = { key: \`customer-\${number % 7}\`, value: String(number) }
  // This resolves when all in-sync replicas have the record.
  const { partition, offset } = await producer.send('orders', order)
  console.log(\`order \${number} is in partition \${partition} at \${offset}\`)
  await setTimeout(100)
}
`,
  consumer: `import { Kafka } from 'ottla/client'

const brokers = ['broker-1:9092', 'broker-2:9092', 'broker-3:9092']
const consumer = new Kafka({ brokers }).consumer({
  groupId: 'billing', topics: ['orders'], autoOffsetReset: 'earliest',
})

// If the count is the number of the order, nothing was lost or written twice.
let count = 0
for await (const { key, value } of consumer) {
  count++
  console.log(\`order \${value} of \${key}, \${count} received\`)
}
`,
}
