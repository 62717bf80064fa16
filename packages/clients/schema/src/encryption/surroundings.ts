/** What encryption takes from the process. No broker runs it, so the simulator does not need to replace it. */
export { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from 'node:crypto'

export type Environment = Readonly<Record<string, string | undefined>>

export const environment = (): Environment => process.env

/** In ms since 1970. */
export const now = (): number => Date.now()

/** In ms. It never goes back. */
export const monotonic = (): number => performance.now()
