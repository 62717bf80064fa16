import { join } from 'node:path'
import { type Clock, silentLogger } from '@ottla/base'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ChildService } from './child-service.ts'

const WAIT = { timeout: 30_000, interval: 10 }

function service(settings: object = {}): { child: ChildService; pids: number[]; lines: string[]; tick: () => void } {
  const timers = new Set<() => void>()
  const schedule = (_: number, run: () => void): object => {
    timers.add(run)
    return { cancel: () => timers.delete(run) }
  }
  const [pids, lines]: [number[], string[]] = [[], []]
  const child = new ChildService({
    name: 'console',
    clock: { monotonic: () => 0, schedule } as unknown as Clock,
    logger: { ...silentLogger, log: (_, line) => void lines.push(line) },
    settings: () => settings,
    functions: { started: (pid: number) => pids.push(pid) },
    code: join(import.meta.dirname, 'child.test-support.ts'),
  })
  onTestFinished(() => child.close())
  const tick = (): void => {
    for (const run of Array.from(timers)) {
      if (timers.delete(run)) run()
    }
  }
  return { child, pids, lines, tick }
}

it('kills a child that misses its heartbeats, and starts it again without a request', async () => {
  const { child, pids, lines, tick } = service()
  await child.open()
  for (let n = 0; n < 20; n++) tick()
  await vi.waitFor(() => expect(lines).toEqual([expect.stringContaining('console service process hung')]), WAIT)
  expect(await child.notReady()).toContain('hung')
  expect(() => process.kill(pids[0]!, 0)).toThrow('ESRCH')
  tick()
  await vi.waitFor(() => expect(pids).toHaveLength(2), WAIT)
  await child.close()
  expect(() => process.kill(pids[1]!, 0)).toThrow('ESRCH')
})

it('reports a failed first start to its caller, and does not retry it', async () => {
  const { child, lines } = service({ error: 'a wrong file' })
  await expect(child.open()).rejects.toMatchObject({ message: 'a wrong file', exitCode: 2 })
  expect(lines).toEqual([])
})
