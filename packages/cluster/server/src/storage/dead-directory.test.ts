/** A node with two log directories starts while the disk of one of them is dead. */
import { expect, it } from 'vitest'
import { complaints } from '../complaints.test-support.ts'
import { createTopics } from '../lifecycle/create-topics.ts'
import { fetchValues, produce, SimMachine } from '../node.test-support.ts'

const TWO = { 'log.dirs': '/kafka,/second' }
const TOPICS = ['a', 'b']

async function stoppedMachine(): Promise<SimMachine> {
  const machine = new SimMachine(1)
  const { clock } = machine
  const node = await clock.drive(machine.start(TWO))
  for (const name of TOPICS) await clock.drive(createTopics(node.broker, [{ name }]))
  const peer = await clock.drive(machine.connect())
  for (const name of TOPICS) await clock.drive(produce(peer, name, [name], clock.now()))
  await clock.runFor(1000)
  await clock.drive(node.stop())
  return machine
}

it.for([
  ['every call', ['stat', 'list', 'open', 'lock']],
  ['a write', ['lock']],
  ['the list of its partitions', ['list']],
] as const)('serves the good directory if %s fails in the other, and both after the repair', async ([, operation]) => {
  const machine = await stoppedMachine()
  const { clock, disk } = machine
  const read = async (): Promise<string[]> => {
    const peer = await machine.connect()
    const values = TOPICS.map((name) => fetchValues(peer, name).catch(() => ['offline']))
    return (await Promise.all(values)).flat()
  }
  const repair = disk.faults.add({ operation, path: /^\/second/, code: 'EIO', times: Infinity })
  const { lines, logger } = complaints()
  machine.logger = logger
  const node = await clock.drive(machine.start(TWO))
  expect(lines).toContainEqual(expect.stringMatching(/^log directory is offline/))
  expect(await clock.drive(read())).toEqual(['a', 'offline'])
  expect(disk.paths().filter((path) => path.startsWith('/kafka/b-0'))).toEqual([])
  await clock.drive(createTopics(node.broker, [{ name: 'new' }]))
  await clock.drive(produce(await clock.drive(machine.connect()), 'new', ['x'], clock.now()))
  await clock.drive(node.stop())
  repair()
  await clock.drive(machine.start(TWO))
  expect(await clock.drive(read())).toEqual(TOPICS)
})

it('does not start without the directory of the metadata', async () => {
  const machine = await stoppedMachine()
  machine.disk.faults.add({ operation: 'stat', path: /^\/kafka/, code: 'EIO', times: Infinity })
  await expect(machine.clock.drive(machine.start(TWO))).rejects.toThrow(/kafka.*EIO/)
})
