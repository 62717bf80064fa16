import { SQL_COMMANDS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { Caller } from '@ottla/service-kit'
import type { Command } from '@ottla/sql'
import { expect, it, onTestFinished } from 'vitest'
import { ORDERS, SALES, setUp } from '../servers.test-support.ts'
import { CommandLog } from './command-log.ts'

async function openLog(kafka: Kafka): Promise<CommandLog> {
  const log = new CommandLog(new Caller(null, kafka))
  onTestFinished(() => log.close())
  await log.start()
  return log
}

it('rejects a command that was authorized against an older catalog, also on replay', async () => {
  const { kafka, sql } = await setUp()
  await sql.execute(ORDERS)
  const log = await openLog(kafka)
  const authorizedVersion = log.catalog.version
  const command = { type: 'drop', name: 'ORDERS', deletesTopic: false } as const
  const drop = (version: number) => log.append({ command, commandId: 'stream/ORDERS/drop', author: 'bob', version })

  // Another server rebinds the name to a topic that the permission check did not cover.
  await sql.execute(`drop stream orders; ${ORDERS.replace("'orders'", "'payroll'")}`)
  expect(await drop(authorizedVersion)).toBeNull()
  expect(log.catalog.sources.get('ORDERS')?.topic).toBe('payroll')
  expect((await openLog(kafka)).catalog.sources.get('ORDERS')?.topic).toBe('payroll')

  expect(await drop(log.catalog.version)).not.toBeNull()
  expect(log.catalog.sources.has('ORDERS')).toBe(false)
})

it('records the author of valid commands, and never marks the state of a running query for deletion', async () => {
  const { kafka, sql, first } = await setUp()
  await sql.execute(ORDERS + SALES)
  await first.close()
  const log = await openLog(kafka)
  const append = (command: Command, author = 'bob') => log.append({ command, commandId: 'id', author, version: null })
  const source = { ...log.catalog.sources.get('ORDERS')!, name: 'COPY' }
  const create = { type: 'create', source, query: null, replaces: false } as const
  expect(await append(create)).not.toBeNull()
  expect(await append(create, 'eve')).toBeNull()
  expect(log.sourceEntries.get('COPY')?.author).toBe('bob')

  const query = [...log.catalog.queries.values()][0]!
  await append({ type: 'terminate', ids: [query.id] })
  expect([...log.leftovers]).toEqual([query.applicationId])
  await append({ type: 'insert', query })
  expect([...log.leftovers]).toEqual([])
  await append({ type: 'terminate', ids: [query.id] })
  await log.noteCleaned(query.applicationId)
  expect([...log.leftovers]).toEqual([])

  await log.close()
  await expect(append(create)).rejects.toThrow('shutting down')
})

it('skips a valid command under an unknown key, and applies later commands', async () => {
  const { kafka, sql } = await setUp()
  await sql.execute(ORDERS)
  const command = { type: 'drop', name: 'ORDERS', deletesTopic: false } as const
  const entry = { command, commandId: 'stream/ORDERS/drop', author: 'bob', version: null }
  const producer = kafka.producer()
  onTestFinished(() => producer.close())
  await producer.sendBatch(SQL_COMMANDS_TOPIC, [{ key: 'draft 1', value: JSON.stringify(entry) }])

  const log = await openLog(kafka)
  expect(log.catalog.sources.has('ORDERS')).toBe(true)
  await log.append(entry)
  expect(log.catalog.sources.has('ORDERS')).toBe(false)
})

it('shares the address of a peer with other servers', async () => {
  const { kafka } = await setUp()
  const peer = { url: 'https://sql-1:8088' }
  await (await openLog(kafka)).notePeer('sql-1:8088', peer)
  expect((await openLog(kafka)).peers.get('sql-1:8088')).toEqual(peer)
})

it('accepts only tickets whose proof another server has written', async () => {
  const { kafka } = await setUp()
  const issuer = await openLog(kafka)
  const { authenticator } = await openLog(kafka)
  const ticket = await issuer.authenticator.issueTicket(['query'], 'bob')
  expect(await authenticator.redeemTicket(['query'], ticket.replace('bob', 'eve'))).toBeNull()
  expect(await authenticator.redeemTicket(['query'], ticket)).toBe('bob')
})
