import { silentLogger } from '@ottla/base'
import { SimClock, SimRandom } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { createControllerRegistrationResponse } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { devProperties } from '../config/dev-properties.ts'
import { registerController } from './controller-registration.ts'

it('retries if the node cannot authenticate to the active controller', async () => {
  const clock = new SimClock()
  const failure = new Error('the password is wrong')
  const steps = [() => Promise.reject(failure), () => Promise.resolve(), () => Promise.resolve()]
  const responses = [() => Promise.reject(failure), () => Promise.resolve(createControllerRegistrationResponse())]
  const config = new BrokerConfig(devProperties({ logDir: '/kafka', kafkaPort: 9092 }))
  const world = { clock, random: new SimRandom(1), logger: silentLogger }
  registerController(
    { options: { config, world }, closers: { add: () => {} } } as never,
    {
      caughtUp: () => steps.shift()!(),
      whenMetadataVersion: async () => {},
      controller: { send: () => responses.shift()!() },
    } as never,
    { addresses: new Map() } as never,
  )
  await clock.runFor(10_000)
  expect([steps.length, responses.length]).toEqual([0, 0])
})
