import { expect, it } from 'vitest'
import type { Props } from '../config/read.ts'
import { planForChanges } from './changes-plan.ts'
import { parseDatabaseAddress } from './database-address.ts'
import { finalPlan } from './final-plan.ts'

/** What the first two releases stored for `connect create URL --tables order-lines --changes`. */
const WITHOUT_TABLE_MODE: Props = {
  'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
  'plugin.name': 'pgoutput',
  'database.dbname': 'shop',
  'slot.name': 'shop_public_order_lines_changes',
  'publication.name': 'shop_public_order_lines_changes',
  'publication.autocreate.mode': 'filtered',
  'publish.via.partition.root': 'true',
  'include.unknown.datatypes': 'true',
  'database.hostname': 'db',
  'database.port': '5432',
  'database.user': 'shop',
  'database.password': 'old',
  'topic.prefix': 'shop',
  'table.include.list': 'public\\.order\\-lines',
  'time.precision.mode': 'connect',
  transforms: 'row',
  'transforms.row.type': 'io.debezium.transforms.ExtractNewRecordState',
  'transforms.row.delete.tombstone.handling.mode': 'delete-to-tombstone',
  'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'key.converter.schemas.enable': 'false',
  'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'value.converter.schemas.enable': 'false',
  'value.converter.decimal.format': 'NUMERIC',
}

async function repeat(settings: Props): Promise<Props> {
  const address = await parseDatabaseAddress('postgres://shop:new@db/shop?sslmode=require')
  const options = { tables: [], topics: [], changes: true, registryUrl: 'http://registry', settings }
  const plan = planForChanges(address, [{ name: 'order-lines', id: ['public', 'order-lines'] }], options)
  return finalPlan(plan, WITHOUT_TABLE_MODE, settings).config
}

it('updates only the connection of an existing capture', async () => {
  expect(await repeat({})).toEqual({
    ...WITHOUT_TABLE_MODE,
    'database.password': 'new',
    'database.sslmode': 'require',
    'table.include.list': 'public\\.order-lines',
  })
})

it('keeps the slot and the publication of a capture that moves to new topics', async () => {
  expect(await repeat({ 'topic.prefix': 'v2' })).toMatchObject({
    'slot.name': 'shop_public_order_lines_changes',
    'publication.name': 'shop_public_order_lines_changes',
    'ottla.table.mode': 'true',
  })
})
