import { CpuQuota } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { type Log, Registry } from './registry.ts'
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

it('does not let a producer bring back a removed field without its tag', async () => {
  const state = new State()
  const append: Log['append'] = (records) => {
    for (const { key, value } of records) state.apply(JSON.stringify(key), value && JSON.stringify(value), 0)
    return Promise.resolve()
  }
  const registry = new Registry(state, { catchUp: async () => {}, append }, '_schemas')
  const field = (name: string) => ({ name, type: 'string', default: '' })
  const tagged = (name: string) => ({ ...field(name), 'confluent:tags': ['PII'] })
  const register = (permission: 'any' | 'producer', ...fields: object[]) => {
    const request = parseSchemaRequest({ schema: JSON.stringify({ type: 'record', name: 'User', fields }) })
    return registry.register('users-value', request, false, permission, new CpuQuota(new SimClock()))
  }
  await register('any', tagged('email'), tagged('phone'))
  await register('any', tagged('email'))
  await expect(register('producer', tagged('email'), field('phone'))).rejects.toMatchObject({ code: 40301 })
  expect(await register('producer', tagged('email'), field('city'))).toMatchObject({ version: 3 })
})
