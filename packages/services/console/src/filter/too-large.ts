/**
 * Limits what a search decodes. A few compressed kilobytes can become gigabytes of objects or text. Node cannot stop a
 * thread inside `JSON.parse` or `JSON.stringify`. If the thread has no memory left there, Node aborts the whole broker.
 */

import { hasMoreJsonValues } from '@ottla/base'

/** In bytes or characters. */
export const MAX_DECODED: number = 16 * 1024 * 1024
/** A part is an object, a list, or one of their entries. */
const MAX_PARTS = 250_000

const BEGINS_WITH_BRACKET = /^\s*(?:[[{]|$)/

export class TooLarge extends Error {
  constructor() {
    super('This record is too large for the console to read its fields.')
  }
}

/** Throws `TooLarge` if the bytes may need too much memory as JSON. */
export function checkJson(bytes: Buffer): void {
  if (bytes.length <= MAX_PARTS) return
  if (bytes.length > MAX_DECODED) throw new TooLarge()
  if (!BEGINS_WITH_BRACKET.test(bytes.toString('latin1', 0, 100))) return
  if (hasMoreJsonValues(bytes, MAX_PARTS)) throw new TooLarge()
}

/**
 * Throws `TooLarge` if the JSON of the value would be too long. One byte of a record can stand for a long name of its
 * schema.
 */
export function checkText(value: unknown): void {
  let characters = 0
  const count = (one: unknown): void => {
    characters += typeof one === 'string' || Buffer.isBuffer(one) ? one.length + 2 : 2
    if (characters > MAX_DECODED) throw new TooLarge()
    if (typeof one !== 'object' || one === null || Buffer.isBuffer(one)) return
    if (Array.isArray(one)) for (const item of one) count(item)
    else {
      for (const name of Object.keys(one)) {
        characters += name.length
        count((one as Record<string, unknown>)[name])
      }
    }
  }
  count(value)
}
