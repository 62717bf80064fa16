/** Today's originals ignore these settings, so Java cannot be the judge. */
import { silentLogger } from '@ottla/base'
import { expect, it } from 'vitest'
import { findPlugin } from '../config/plugin.ts'
import type { Props } from '../config/read.ts'
import { type Data, NULL_DATA, optional, struct } from '../data/schema.ts'
import { transformations } from './index.ts'

function changed(name: string, props: Props, value: Data): unknown {
  const record = { topic: 'a', partition: null, timestamp: null, headers: [], key: NULL_DATA, value }
  const result = findPlugin(transformations, name)!.create(props, silentLogger)(record)
  return result === null ? 'dropped' : result.value.value
}

it('ReplaceField obeys blacklist and whitelist', () => {
  const row = { schema: null, value: { id: 1, pin: 2 } }
  expect(changed('ReplaceField$Value', { blacklist: 'pin' }, row)).toEqual({ id: 1 })
  expect(changed('ReplaceField$Value', { whitelist: 'id' }, row)).toEqual({ id: 1 })
})

it.each([
  [{ 'drop.tombstones': 'false' }, 'dropped', null],
  [{ 'delete.handling.mode': 'none' }, null, 'dropped'],
  [{ 'delete.handling.mode': 'rewrite', 'drop.tombstones': 'false' }, { id: 1, __deleted: 'true' }, null],
  [{ 'delete.handling.mode': 'rewrite', 'delete.tombstone.handling.mode': 'drop' }, 'dropped', 'dropped'],
])('ExtractNewRecordState with %j', (props, deletion, tombstone) => {
  const row = optional(struct({ id: { type: 'int32' } }))
  const schema = struct({ before: row, after: row, op: { type: 'string' } }, { name: 'a.Envelope' })
  const value = { before: { id: 1 }, after: null, op: 'd' }
  expect(changed('ExtractNewRecordState', props, { schema, value })).toEqual(deletion)
  expect(changed('ExtractNewRecordState', props, NULL_DATA)).toEqual(tombstone)
})
