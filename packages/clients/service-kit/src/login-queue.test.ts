import { LoginThrottle, sleep, THROTTLED } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { LoginQueue } from './login-queue.ts'

/** A service in front of a broker's throttle, which sees only the service's address. */
function setUp() {
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const broker = new LoginThrottle(clock, 100)
  const queue = new LoginQueue(clock)
  const logIn = (name: string, password: string, address: string): Promise<boolean | null> =>
    queue.run({ name, password }, address, async () => {
      const result = await broker.attempt(
        name,
        'service',
        async () => password === 'secret',
        (isRight) => !isRight,
      )
      if (result === THROTTLED) throw new Error('the broker has closed the connection')
      return result || null
    })
  const guessForever = async (name: () => string, address: () => string): Promise<void> => {
    for (;;) await logIn(name(), 'wrong', address()).catch(() => sleep(clock, 100))
  }
  return { clock, logIn, guessForever }
}

it.each([
  { attack: 'guesses from 20 addresses', guessers: 20, name: () => 'shop' },
  { attack: 'guesses for other names', guessers: 600, name: (serial: number) => `user-${serial}` },
])('admits a user at a new address during $attack', async ({ guessers, name }) => {
  const { clock, logIn, guessForever } = setUp()
  let serial = 0
  for (let n = 0; n < guessers; n++) {
    void guessForever(
      () => name(serial++),
      () => `10.0.0.${n % 20}`,
    )
  }
  await clock.runFor(120_000)
  for (let n = 0; n < 5; n++) expect(await clock.drive(logIn('shop', 'secret', `10.1.0.${n}`))).toBe(true)
})

it('admits a user at a known address, even if every guess comes from a new one', async () => {
  const { clock, logIn, guessForever } = setUp()
  await clock.drive(logIn('shop', 'secret', 'home'))
  let serial = 0
  for (let n = 0; n < 50; n++) {
    void guessForever(
      () => 'shop',
      () => `2001:db8:${(serial++).toString(16)}::1`,
    )
  }
  await clock.runFor(120_000)
  expect(await clock.drive(logIn('shop', 'secret', 'home'))).toBe(true)
})

it('admits a user at a new address while a guesser rotates through an IPv6 network', async () => {
  const { clock, logIn, guessForever } = setUp()
  let serial = 0
  const nextAddress = (): string => `2001:db8::${(serial++).toString(16)}`
  for (let n = 0; n < 50; n++) void guessForever(() => 'shop', nextAddress)
  await clock.runFor(120_000)
  for (let n = 0; n < 5; n++) expect(await clock.drive(logIn('shop', 'secret', `10.1.0.${n}`))).toBe(true)
})
