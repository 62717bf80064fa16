import type { Kafka } from '@ottla/client'
import { expect, it, onTestFinished } from 'vitest'
import { ORDERS, setUp } from '../servers.test-support.ts'
import { CommandLog } from './command-log.ts'

async function openLog(kafka: Kafka): Promise<CommandLog> {
  const log = new CommandLog(kafka)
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
