import { expect, it } from 'vitest'
import { json } from './topic.ts'

it('says that a record with a schema is not JSON', () => {
  const read = (bytes: Buffer): unknown => json().deserialize(bytes, { topic: 'orders', part: 'value' })
  expect(() => read(Buffer.from([0, 0, 0, 0, 1, 6, 97, 45, 49]))).toThrow('read it with ottla/schema')
  expect(read(Buffer.from('{"a":1}'))).toEqual({ a: 1 })
})
