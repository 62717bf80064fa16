// A connector as a user writes it. Its first write fails, and the worker must retry it.
import { appendFileSync } from 'node:fs'
import { int, RetriableError, sinkConnector } from 'ottla/connect'

export const flaky = sinkConnector({
  class: 'Flaky',
  version: '1.0.0',
  config: { failures: int('How many writes fail.', { default: 1 }) },
  open: ({ config }) => {
    let left = config.failures
    return {
      write: (records) => {
        if (left-- > 0) throw new RetriableError('not now')
        appendFileSync('flaky.txt', records.map(({ value }) => `${String(value)}\n`).join(''))
      },
    }
  },
})
