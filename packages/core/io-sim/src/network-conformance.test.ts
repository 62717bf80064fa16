import { describe, expect, it } from 'vitest'
import { CLOCK_CONFORMANCE } from './clock-conformance.ts'
import { NETWORK_CONFORMANCE } from './network-conformance.ts'
import { ProcessClock } from './process-clock.ts'
import { ProcessNetwork } from './process-network.ts'
import { SimClock } from './sim-clock.ts'
import { SimNetwork } from './sim-network.ts'
import { SimRandom } from './sim-random.ts'

describe('simulated network without delays', () => {
  for (const { name, run } of NETWORK_CONFORMANCE) {
    it(name, async () => {
      const clock = new SimClock()
      const network = new SimNetwork({ clock }).host('broker-1')
      await expect(clock.drive(run(network, 'broker-1'))).resolves.toBeUndefined()
      expect(network.connections).toBe(0)
    })
  }
})

describe('simulated network with random delays', () => {
  for (const { name, run } of NETWORK_CONFORMANCE) {
    it(name, async () => {
      const clock = new SimClock()
      const random = new SimRandom(1)
      const sim = new SimNetwork({ clock, latency: () => random.below(20) })
      // Use two hosts: a host reaches itself without delay.
      const near = sim.host('client')
      const far = sim.host('broker-1')
      const network = { listen: far.listen.bind(far), connect: near.connect.bind(near) }
      await expect(clock.drive(run(network, 'broker-1'))).resolves.toBeUndefined()
      expect(near.connections + far.connections).toBe(0)
    })
  }
})

describe('network of one process', () => {
  for (const { name, run } of NETWORK_CONFORMANCE) {
    it(name, async () => {
      const clock = new SimClock()
      const host = new SimNetwork({ clock }).host('broker-1')
      await expect(clock.drive(run(new ProcessNetwork(host), 'broker-1'))).resolves.toBeUndefined()
    })
  }

  it('after a kill the port is free, the peers notice, and no callback runs', async () => {
    const clock = new SimClock()
    const host = new SimNetwork({ clock }).host('broker-1')
    const killed = new ProcessNetwork(host)
    const heard: string[] = []
    const ownerOf = (name: string) => ({
      readTarget: () => new Uint8Array(8),
      onRead: () => void heard.push(`${name} reads`),
      onDrain: () => {},
      onClose: () => void heard.push(`${name} closed`),
    })
    const address = { host: 'broker-1', port: 9092 }
    await killed.listen(address, (transport) => transport.start(ownerOf('server')))
    const client = await clock.drive(host.connect(address))
    client.start(ownerOf('client'))
    await clock.settle()
    killed.kill()
    client.write([Buffer.from('hello')])
    await clock.settle()
    expect(heard).toEqual(['client closed'])
    await host.listen(address, () => {})
  })
})

describe('simulated clock', () => {
  for (const { name, run } of CLOCK_CONFORMANCE) {
    it(name, async () => {
      const clock = new SimClock()
      await expect(clock.drive(run(clock))).resolves.toBeUndefined()
    })
    it(`of a process: ${name}`, async () => {
      const clock = new SimClock()
      await expect(clock.drive(run(new ProcessClock(clock)))).resolves.toBeUndefined()
    })
  }
})
