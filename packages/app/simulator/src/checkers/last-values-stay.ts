/** Compaction keeps the last committed value of each key, and the order of the values. */
import type { Checker } from './checker.ts'

export const compactionKeepsLastValues: Checker = {
  name: 'L12',
  check: (history) =>
    history.of('compacted').flatMap(({ last, read }) =>
      [...new Set([...last.keys(), ...read.keys()])].flatMap((key) => {
        const values = read.get(key) ?? []
        const numbers = values.filter((value) => value !== null)
        const found: string[] = []
        // After some time, the cleaner also removes the record that deletes a key.
        const shown = values.at(-1) ?? null
        const allowed = last.get(key) ?? [null]
        if (!allowed.includes(shown)) {
          found.push(`${key} has the value ${shown}, but ${allowed.join(' or ')} is the last one`)
        }
        const isInOrder = numbers.every((value, index) => index === 0 || value > numbers[index - 1]!)
        if (!isInOrder) found.push(`${key} had the values ${numbers.join()}`)
        return found
      }),
    ),
}
