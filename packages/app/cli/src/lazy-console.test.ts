import { readFileSync, readlinkSync } from 'node:fs'
import { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import { start } from './users.test-support.ts'

interface Progress {
  readonly searched: number
  readonly isSlowed: boolean
}

function commandsOfChildren(): string {
  const children = readFileSync(`/proc/${readlinkSync('/proc/thread-self')}/children`, 'utf8').match(/\d+/g) ?? []
  return children.map((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8')).join('\n')
}

it('searches the logs of its broker without fetches, and slowly while producers write unless the user wants the full speed', async () => {
  const { node, http } = await start({ 'authorizer.class.name': '' })
  await using kafka = new Kafka({ brokers: [`127.0.0.1:${node.addresses.get('PLAINTEXT')!.port}`], logger: 'error' })
  const producer = kafka.producer()
  for (let n = 0; n < 40; n++) await producer.send('orders', { value: 'a book'.repeat(1000) })
  await producer.send('payments', { value: '12.50' })
  const url = `http://127.0.0.1:${http!.port}`
  const search = async (query: string): Promise<Progress[]> => {
    const lines = await (await fetch(`${url}/api/topics/orders/records?filter=book${query}`)).text()
    return lines
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Progress)
  }
  let isWriting = true
  const writing = (async (): Promise<void> => {
    while (isWriting) await producer.send('payments', { value: '12.50' })
  })()
  const [slow, fast] = [await search(''), await search('&speed=full')]
  isWriting = false
  await writing
  expect([slow, fast].map((lines) => lines.at(-1)!.searched)).toEqual([40, 40])
  expect([slow, fast].map((lines) => lines.some(({ isSlowed }) => isSlowed))).toEqual([true, false])
  // The slow search has started the idle process.
  if (process.platform === 'linux') expect(commandsOfChildren()).toContain('search/worker.ts')
  const fetches = async (): Promise<string[]> =>
    (await (await fetch(`${url}/metrics`)).text()).match(/^\w*totalfetchrequests\w*\{topic="orders"\} [1-9].*/gim) ?? []
  expect(await fetches()).toEqual([])
  await fetch(`${url}/api/topics/orders/records/0/0`)
  expect(await fetches()).not.toEqual([])
})
