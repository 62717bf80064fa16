import { expect, it } from 'vitest'
import { type ClientQuotaImage, clientQuotaKey } from './image/client-quotas.ts'
import { limitOfClient } from './quota-limits.ts'

it('uses the most specific entity with a quota, in Kafka’s order of precedence', () => {
  const entities = new Map<string, ClientQuotaImage>()
  const set = (parts: Readonly<Record<string, string | null>>, limit: number): void => {
    const entity = new Map(Object.entries(parts))
    entities.set(clientQuotaKey(entity), { entity, quotas: new Map([['consumer_byte_rate', limit]]) })
  }
  const found = () => limitOfClient(entities, 'consumer_byte_rate', 'alice', 'app')
  expect(found()).toBeNull()
  set({ 'client-id': null }, 1)
  expect(found()).toEqual({ limit: 1, sharedBy: '[null,"app"]' })
  set({ 'client-id': 'app' }, 2)
  expect(found()).toEqual({ limit: 2, sharedBy: '[null,"app"]' })
  set({ user: null }, 3)
  expect(found()).toEqual({ limit: 3, sharedBy: '["alice",null]' })
  set({ 'client-id': null, user: null }, 4)
  expect(found()).toEqual({ limit: 4, sharedBy: '["alice","app"]' })
  set({ 'client-id': 'app', user: null }, 5)
  expect(found()?.limit).toBe(5)
  set({ user: 'alice' }, 6)
  expect(found()).toEqual({ limit: 6, sharedBy: '["alice",null]' })
  set({ user: 'alice', 'client-id': null }, 7)
  expect(found()?.limit).toBe(7)
  set({ user: 'alice', 'client-id': 'app' }, 8)
  expect(found()?.limit).toBe(8)
  expect(limitOfClient(entities, 'producer_byte_rate', 'alice', 'app')).toBeNull()
})
