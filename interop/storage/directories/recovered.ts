// Recovery writes records that Apache Kafka never writes itself: empty batches in place of lost ones, the retirement of
// producer ids, and a forced voter set. A coordinator also compresses writes that would not fit otherwise. Kafka must
// still be able to take the directory over.
import assert from 'node:assert/strict'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import type { Estate } from '../../harness/drivers/estate.ts'
import { runOttla } from '../../harness/targets/ottla.ts'
import { madePlace, removed, same, turn } from './place.ts'

/** Within the checksummed part of a segment's first batch. */
const DAMAGED_POSITION = 40
const MAX_BATCH_BYTES = 4000

function commit(estate: Estate, prefix: string): Promise<void> {
  const transaction = { id: 'writer', topic: 'orders', group: 'readers', count: 4, offsets: { 'orders-0': 1 } }
  return estate.do('transaction', { ...transaction, partition: 0, prefix, end: 'commit' })
}

/** Every record repeats the group id, so these commits succeed only if they are compressed. */
async function commitOversized(estate: Estate): Promise<void> {
  const offsets = { 'orders-0': 2, 'orders-1': 3 }
  await estate.do('commit', { group: 'plain'.padEnd(MAX_BATCH_BYTES, '-'), offsets })
  const group = 'transactional'.padEnd(MAX_BATCH_BYTES, '-')
  await estate.do('transaction', {
    id: 'writer',
    topic: 'orders',
    group,
    count: 1,
    offsets,
    prefix: 'large',
    end: 'commit',
  })
}

async function contents(estate: Estate, kafka: boolean): Promise<object> {
  return { records: await estate.look('records', { kafka }), groups: await estate.look('groups', { kafka }) }
}

/** Throws an error with the differences. */
export async function recovered(): Promise<void> {
  const place = await madePlace('ottla', {
    more: { 'transaction.state.log.num.partitions': '1', 'message.max.bytes': String(MAX_BATCH_BYTES) },
  })
  await turn('ottla', place, 'stop', async (estate) => {
    await estate.do('topic', { topic: 'orders', partitions: 2 })
    await commit(estate, 'damaged')
    await commit(estate, 'intact')
  })
  for (const path of globSync(`${place.logs}/{orders,__transaction_state}-0/*.log`)) {
    const bytes = readFileSync(path)
    bytes[DAMAGED_POSITION]! ^= 0xff
    writeFileSync(path, bytes)
  }
  const report = await runOttla(['storage', 'accept-loss', '-c', place.properties, '--yes'])
  assert.match(report, /orders-0/)
  assert.match(report, /__transaction_state-0/)
  await runOttla(['storage', 'recover-quorum', '-c', place.properties, '--yes'])
  const served = await turn('ottla', place, 'stop', async (estate) => {
    await commit(estate, 'recovered')
    await commitOversized(estate)
    return await contents(estate, false)
  })
  await turn('kafka-4.4.0', place, 'stop', async (estate) => {
    same(served, await contents(estate, true), 'Apache Kafka on the recovered directory')
    await commit(estate, 'continued')
  })
  removed(place)
}
