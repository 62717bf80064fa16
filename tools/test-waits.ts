/**
 * Makes `vi.waitFor` and `vi.waitUntil` as patient as `expect.poll`. Their default timeout cannot be configured, and
 * its one second is too short on a busy machine.
 */
import { afterAll, vi } from 'vitest'

const WAIT_TIMEOUT_MS = Number(process.env['OTTLA_TEST_WAIT_MS'] ?? 60_000)

type Options = Parameters<typeof vi.waitFor>[1]

const { waitFor, waitUntil } = vi
const withTimeout = (options: Options): Options =>
  typeof options === 'number' ? options : { timeout: WAIT_TIMEOUT_MS, ...options }

vi.waitFor = (callback, options) => waitFor(callback, withTimeout(options))
vi.waitUntil = (callback, options) => waitUntil(callback, withTimeout(options))
afterAll(() => {
  Object.assign(vi, { waitFor, waitUntil })
})
