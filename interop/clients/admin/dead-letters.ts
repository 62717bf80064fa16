import { NonRetriableError } from '@ottla/client'
import { expect } from 'vitest'
import type { StagedChecks } from './stage.ts'

const POLL = { timeout: 60_000 }

export const deadLetterChecks: StagedChecks = {
  'dead letters are listed, dismissed and redriven': async ({ kafka, admin: { deadLetters, topics } }) => {
    await topics.create(['bills', 'bills.dead', 'billing.retry.0'].map((name) => ({ name, partitions: 1 })))
    await kafka.producer().sendBatch('bills', [{ value: 'dismissed' }, { value: 'redriven' }])
    const retry = { attempts: 1, deadLetterTopic: 'bills.dead' }
    await using consumer = kafka.consumer({ groupId: 'billing', topics: ['bills'], autoOffsetReset: 'earliest', retry })
    const processed: string[] = []
    void consumer.run(({ value, attempt }) => {
      if (attempt === 1) throw new NonRetriableError('blocked')
      processed.push(String(value))
    })
    const letters = async (): Promise<string[]> => {
      const values: string[] = []
      for await (const { value } of deadLetters.read('bills.dead')) values.push(String(value))
      return values
    }
    await expect.poll(letters, POLL).toEqual(['dismissed', 'redriven'])
    expect(await deadLetters.topics()).toContain('bills.dead')
    expect(await deadLetters.groupsOf('bills')).toEqual(['billing'])
    expect(await deadLetters.summarize('bills.dead')).toMatchObject([{ group: 'billing', origin: 'bills' }])
    await deadLetters.markRedriven('bills.dead', { partition: 0, offset: 0 })
    const isRedriven = (offset: number) => deadLetters.isRedriven('bills.dead', { partition: 0, offset })
    expect([await isRedriven(0), await isRedriven(1)]).toEqual([true, false])
    expect(await deadLetters.redrive('bills.dead')).toMatchObject({ redriven: 1 })
    await expect.poll(() => processed, POLL).toEqual(['redriven'])
  },
}
