import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { ask } from '../ask.test-support.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

function liveHeapBytes(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}

it('does not let a group retain the large string that its values were cut from', async () => {
  const tail = 'x'.repeat(500_000)
  const events = Array.from({ length: 200 }, (_, id) => ({ head: `${id}`.padStart(20, '0'), tail }))
  const before = liveHeapBytes()
  const rows = await ask("select max(split(concat(head, ',', tail), ',')[1]) as m from events group by head", {
    events,
  })
  expect(liveHeapBytes() - before).toBeLessThan(20_000_000)
  expect(rows).toEqual(events.map(({ head }) => ({ m: head })))
})

it('counts keys together whose stored bytes are equal', async () => {
  const events = ['\ud800', '\ud801', '\ud800'].map((name) => ({ name }))
  expect(await ask('select count(*) as n from events group by name', { events })).toEqual([{ n: 3 }])
})
