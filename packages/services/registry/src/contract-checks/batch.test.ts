import { ChildProcess } from 'node:child_process'
import { expect, it, vi } from 'vitest'
import { condition } from '../contracts.test-support.ts'
import { ContractBatch } from './batch.ts'

const ruleSet = { domainRules: [condition('message.list.all(a, message.list.all(b, a == b))')] }
const own = { token: -1, schemaType: 'JSON', text: '{"type":"object"}', needed: [], ruleSet }
const contract = { versions: () => ({ own, lastBeforeMigration: own, latest: own }), refusal: String }
const RECORD = Buffer.from(`\0\0\0\0\x01${JSON.stringify({ list: Array(50).fill(0) })}`)

function check(records: number): ReturnType<ContractBatch['errors']> {
  const batch = new ContractBatch()
  for (let at = 0; at < records; at++) batch.add(contract, at, RECORD, null)
  return batch.errors()
}

it.skipIf(process.platform === 'win32').each([
  ['dies', 'SIGKILL'],
  ['hangs', 'SIGSTOP'],
] as const)('only the current batch fails if the checker %s', { tags: 'long', timeout: 60_000 }, async (_, signal) => {
  // The checker may already be running, so it is identified by the listeners that a job adds.
  using on = vi.spyOn(ChildProcess.prototype, 'on')
  expect(await check(1)).toEqual([])
  const child = on.mock.contexts.findLast((one) => one instanceof ChildProcess)!
  child.once('message', () => child.kill(signal))
  expect(await Promise.all([check(10_000), check(1)])).toEqual([null, []])
  expect(child.signalCode).toBe('SIGKILL')
})
