import { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import { Mirrors } from './mirrors.ts'

it.each(['create', 'list', 'describe', 'update', 'pause', 'resume', 'promote', 'failover', 'delete'] as const)(
  '`%s` rejects an unknown option',
  async (method) => {
    await using kafka = new Kafka({ brokers: ['127.0.0.1:1'] })
    const wrong = { unknown: true } as never
    await expect(new Mirrors(kafka)[method](wrong, wrong, wrong)).rejects.toThrow(`\`mirrors.${method}\` has no option`)
  },
)
