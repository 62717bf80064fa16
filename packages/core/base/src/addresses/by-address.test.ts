import { expect, test } from 'vitest'
import { ByAddress } from './by-address.ts'

test('the busiest address has the most connections after every change', () => {
  const connections = new ByAddress<number>()
  const addresses = ['a', 'b', 'c']
  // Each digit toggles one of two connections of one of three addresses.
  for (let steps = 0; steps < 6 ** 4; steps++) {
    const open = new Set<number>()
    for (const item of steps.toString(6).split('').map(Number)) {
      if (open.delete(item)) {
        connections.delete(addresses[item % 3]!, item)
      } else {
        open.add(item)
        connections.add(addresses[item % 3]!, item)
      }
      const most = Math.max(...addresses.map((address) => connections.countOf(address)))
      expect([connections.busiest().size, connections.size]).toEqual([most, open.size])
    }
    for (const item of open) connections.delete(addresses[item % 3]!, item)
  }
})
