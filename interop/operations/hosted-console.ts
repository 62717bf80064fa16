// Checks `ottla console` with a certificate and a users file, as the image and the console's chart run it.
import { join } from 'node:path'
import { expect } from 'vitest'
import { certificatesDir } from '../harness/cache.ts'
import { commandOutput } from '../harness/process.ts'

export const CERTIFICATE: string = join(certificatesDir, 'node.pem')
export const CONSOLE_USERS = 'bob=bob-secret,read\n'

/** `topic` must exist in the console's cluster. */
export async function expectConsoleServes(host: string, topic: string): Promise<void> {
  const options = ['-sS', '--noproxy', '*', '--cacert', join(certificatesDir, 'ca.pem'), '--connect-to', `::${host}:`]
  const request = (path: string, ...args: readonly string[]): Promise<string> =>
    commandOutput('curl', [...options, `https://localhost:8080/api/${path}`, ...args])
  const login = ['--user', 'bob:bob-secret']
  await expect.poll(() => request('topics', ...login), { timeout: 60_000, interval: 1000 }).toContain(`"${topic}"`)
  await expect(request('topics', '--fail')).rejects.toThrow('error: 401')
  expect(await request(`topics/${topic}`, ...login, '--request', 'DELETE', '--json', '{}')).toContain('ROLE_REQUIRED')
}
