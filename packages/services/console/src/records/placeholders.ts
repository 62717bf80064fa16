/** Expands the placeholders of a record template. */
import { randomUUID } from 'node:crypto'

const PLACEHOLDER = /\{\{\s*(seq|uuid|now|random)\s*\}\}/g

export function countPlaceholders(text: string | null): number {
  return text?.match(PLACEHOLDER)?.length ?? 0
}

/** `{{seq}}` becomes `number`, `{{now}}` the time, `{{uuid}}` a new id, and `{{random}}` a number from 0 to 999. */
export function expandPlaceholders(text: string, number: number, now: number): string {
  return text.replace(PLACEHOLDER, (_, name: string) => {
    if (name === 'seq') return String(number)
    if (name === 'now') return new Date(now).toISOString()
    return name === 'uuid' ? randomUUID() : String(Math.floor(Math.random() * 1000))
  })
}
