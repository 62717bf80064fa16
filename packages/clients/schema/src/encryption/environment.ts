/** Process globals for encryption. Brokers never encrypt, so the simulator need not replace them. */
import type { Clock } from '@ottla/base'

export { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from 'node:crypto'

export type Environment = Readonly<Record<string, string | undefined>>

export const environment = (): Environment => process.env

export const warn = (message: string): void => process.emitWarning(message)

export type KeyClock = Pick<Clock, 'now' | 'monotonic'>

/** For a connection without a clock. */
export const machineClock: KeyClock = { now: () => Date.now(), monotonic: () => performance.now() }
