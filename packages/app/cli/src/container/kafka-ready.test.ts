import { expect, it } from 'vitest'
import { waitForBrokers } from './kafka-ready.ts'

it('waits until its timeout for a broker that does not listen yet', async () => {
  await expect(waitForBrokers({ brokers: '127.0.0.1:1', X: [] }, 1, 200)).rejects.toThrow('expected 1 brokers')
})
