import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { LoginLimit } from './login-limit.ts'

function setUp() {
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const limit = new LoginLimit(clock)
  /** Sends eight forged callbacks from each address, and resolves to the number that reached the provider. */
  const flood = async (prefix: string, addresses: number): Promise<number> => {
    const forged = Array.from({ length: 8 * addresses }, (_, n) =>
      limit.run(`${prefix}${n % addresses}`, async () => 'provider'),
    )
    return (await Promise.all(forged)).filter((result) => result === 'provider').length
  }
  return { clock, flood, logIn: () => limit.run('192.0.2.1', async () => new Response()) }
}

it('admits a login while many other addresses keep failing, and limits their requests to the provider', async () => {
  const { clock, flood, logIn } = setUp()
  for (const admitted of [800, 64, 64]) {
    const flooding = flood('10.0.0.', 100)
    expect(await logIn()).toBeInstanceOf(Response)
    expect(await clock.drive(flooding)).toBe(admitted)
  }
})

it('treats an IPv6 /64 network as one address', async () => {
  const { clock, flood } = setUp()
  expect(await clock.drive(flood('2001:db8::', 100))).toBe(8)
})
