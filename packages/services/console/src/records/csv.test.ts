import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { csvLines } from './csv.ts'

it('quotes cells, and prevents formula injection', async () => {
  const record = {
    partition: 1,
    offset: '7',
    time: 0,
    key: '=SUM(A1)',
    fields: ['-5'],
    value: '{"a":1}',
    problem: null,
    transaction: 'aborted',
  }
  let text = ''
  for await (const line of csvLines(Readable.from([record]), ['total'])) text += line
  expect(text.split('\r\n')).toEqual([
    'partition,offset,time,key,total,value,headers,problem,transaction',
    `1,7,1970-01-01T00:00:00.000Z,'=SUM(A1),-5,"{""a"":1}",,,aborted`,
    '',
  ])
})
