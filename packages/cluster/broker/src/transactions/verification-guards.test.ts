import { describe, expect, it } from 'vitest'
import { VerificationGuards } from './verification-guards.ts'

const producer = { producerId: 7, producerEpoch: 2 }

describe('a first batch that the producer has to send again', () => {
  it('holds back the later batches of its epoch, even if these were postponed too', () => {
    const verificationGuards = new VerificationGuards()
    verificationGuards.postpone(producer, 10)
    verificationGuards.postpone(producer, 20)
    expect([10, 20, 30].map((sequence) => verificationGuards.overtakes(producer, sequence))).toEqual([
      false,
      true,
      true,
    ])
    expect(verificationGuards.overtakes({ ...producer, producerEpoch: 3 }, 20)).toBe(false)
    expect(verificationGuards.overtakes({ ...producer, producerId: 8 }, 20)).toBe(false)
  })

  it('is forgotten at the end of the transaction', () => {
    const verificationGuards = new VerificationGuards()
    verificationGuards.postpone(producer, 10)
    verificationGuards.ended(producer)
    expect(verificationGuards.overtakes(producer, 20)).toBe(false)
  })
})
