import { expect, it, onTestFinished, vi } from 'vitest'
import { freePort } from './free-port.mjs'

it('does not return a port twice, although nothing listens on it yet', async () => {
  const chance = Math.random()
  const random = vi.spyOn(Math, 'random').mockReturnValueOnce(chance).mockReturnValueOnce(chance)
  onTestFinished(() => random.mockRestore())
  expect(await freePort()).not.toBe(await freePort())
})
