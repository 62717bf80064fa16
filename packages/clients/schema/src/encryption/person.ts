import { createHash } from './environment.ts'

/** The longest time for which a client may keep using an erased person key. */
export const PERSON_KEY_TTL_MS = 60_000

/**
 * The name of a person in the registry and its topic: 64 hexadecimal digits. `id` is the value of the id field, a
 * number in decimal digits. It is a plain hash, so whoever guesses an id can confirm it.
 */
export function hashPersonId(id: string): string {
  return createHash('sha256').update(`ottla person\n${id}`).digest('hex')
}
