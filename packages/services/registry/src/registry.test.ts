import { CpuQuota } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { Registry } from './registry.ts'
import { changedSettings, parseSchemaRequest, parseSettingsRequest } from './requests.ts'
import { State } from './state.ts'

it('concurrent expensive registrations wait for their quota without holding up other users', async () => {
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const registry = new Registry(new State(), { catchUp: async () => {}, append: async () => {} }, '_schemas')
  const order: string[] = []
  const register = async (user: string, cpu: CpuQuota): Promise<void> => {
    const request = {
      ...parseSchemaRequest({ schema: '"string"' }),
      // Simulated time stands still during parsing.
      get schema(): string {
        cpu.charge(1000)
        return 'invalid'
      },
    }
    await expect(registry.register(user, request, false, 'any', cpu)).rejects.toMatchObject({ code: 42201 })
    order.push(user)
  }
  const eve = new CpuQuota(clock)
  await clock.drive(Promise.all([register('eve', eve), register('eve', eve), register('bob', new CpuQuota(clock))]))
  expect(order).toEqual(['eve', 'bob', 'eve'])
})

it('limits unknown settings, also across requests, because every later request copies them', () => {
  const settingsOf = (prefix: string, length: number) =>
    Object.fromEntries(Array.from({ length }, (_, at) => [prefix + at, '']))
  expect(() => parseSettingsRequest(settingsOf('a', 1001))).toThrow('at most 1000')
  expect(() => changedSettings(settingsOf('a', 600), parseSettingsRequest(settingsOf('b', 600)))).toThrow(
    'at most 1000',
  )
})
