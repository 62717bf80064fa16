/** A batch is in the log at most once if it was sent only once, or if the broker can recognize the retry. */
import { keyOf, nameOf } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import type { Checker } from './checker.ts'
import { idOf } from './records-are-what-was-sent.ts'

export const noDuplicates: Checker = {
  name: 'no-duplicates-for-idempotent',
  check(history) {
    const atMostOnceIds = new Set<string>()
    for (const { idempotent, attempts, records } of history.of('produce')) {
      if (idempotent || attempts <= 1) {
        for (const { id } of records) atMostOnceIds.add(id)
      }
    }
    const firstOffsets = new Map<string, number>()
    const found: string[] = []
    for (const { topicPartition, records } of unambiguousOps(history, 'read')) {
      for (const record of records) {
        const id = idOf(record)
        const key = `${keyOf(topicPartition)} ${id}`
        const first = firstOffsets.get(key)
        if (first === undefined) {
          firstOffsets.set(key, record.offset)
        } else if (first !== record.offset && atMostOnceIds.has(id)) {
          found.push(`${id} is in ${nameOf(topicPartition)} at offsets ${first} and ${record.offset}`)
        }
      }
    }
    return found
  },
}
