import type { Kafka } from 'ottla/client'
import { payments } from './events.ts'

export type SendMail = (to: string, text: string) => void | Promise<void>

export function notification(kafka: Kafka, sendMail: SendMail): Promise<void> {
  return kafka.consumer({ groupId: 'notification', topics: [payments], autoOffsetReset: 'earliest' }).run({
    eachRecord: async ({ key: id, value: paid }) => {
      if (paid !== null) await sendMail(paid.customer, `Thank you! Your order ${id} is paid.`)
    },
  })
}
