import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { unmaskRefusal } from './topic-rights.ts'

it("quotes the user's name in the command that grants unmasking", async () => {
  await using server = await startKafka({
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka
    .admin()
    .acls.create({ resource: 'topic', name: '_unmask.orders', principal: 'User:ann', operation: 'all' })
  await expect
    .poll(() => unmaskRefusal(kafka, 'orders', 'auth0|5f7c'))
    .toContain("--user 'auth0|5f7c' --topic _unmask.orders")
})
