import { createHash } from 'node:crypto'

/** The digest of the UTF-8 bytes, in lower-case hex. */
export function md5(text: string): string {
  return createHash('md5').update(text).digest('hex')
}
