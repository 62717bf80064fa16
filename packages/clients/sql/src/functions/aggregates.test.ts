import { Decimal } from '@ottla/base'
import { expect, it } from 'vitest'
import type { Value } from '../language/syntax.ts'
import { NUMBER } from '../types/type.ts'
import { findAggregate } from './aggregates.ts'
import { typedJson } from './json.ts'
import { Time } from './time.ts'

/** Stores the state after each value, as a topology does. */
function result(name: string, values: readonly Value[]): Value {
  const { initial, add, result } = findAggregate(name)![0](NUMBER, [])
  const place = { topic: 'state', part: 'value' } as const
  const stored = (state: Value): Value =>
    typedJson.deserialize(Buffer.from(typedJson.serialize(state, place) as string), place) as Value
  return result(values.reduce((state: Value, value) => stored(add(state, value)), initial()))
}

it.each<[string, readonly Value[], Value]>([
  ['sum', [1798070400123456], 1798070400123456],
  ['sum', [9007199254740991, 1, 1], 9007199254740993n],
  ['sum', [1234567890123456789n, 1, -1234567890123456789n], 1],
  ['sum', [0.1, 0.2], 0.3],
  ['sum', [99999999999999.9, 0.09], Decimal.of('99999999999999.99')],
  ['sum', [Decimal.of('17.13'), Decimal.of('9.00')], Decimal.of('26.13')],
  ['sum', [1, Number.POSITIVE_INFINITY], Number.POSITIVE_INFINITY],
  ['avg', [Decimal.of('1.00'), Decimal.of('2.00')], 1.5],
  ['min', [Decimal.of('17.13'), Decimal.of('9.00')], Decimal.of('9.00')],
  ['max', [new Time('timestamp', 2n), new Time('timestamp', 1n)], new Time('timestamp', 2n)],
  [
    'last',
    [Buffer.from([255]), { a: ['\u0000bytes /w==', Buffer.from([255])] }],
    { a: ['\u0000bytes /w==', Buffer.from([255])] },
  ],
  ['avg', [9007199254740993n, 9007199254740995n], 9007199254740994n],
  ['max', [9007199254740993n, 9007199254740992n], 9007199254740993n],
])('%s of %s is %s', (name, values, expected) => {
  expect(result(name, values)).toStrictEqual(expected)
})
