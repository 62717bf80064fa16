/** The console, the registry and Connect of `ottla dev` have processes of their own. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { clientOnce, Ottla, removeScratch, scratchDir } from '../child.test-support.ts'

const WAIT = { timeout: 30_000, interval: 20 }
/** It writes the file `began`, and then never returns to the event loop. */
const ENDLESS = `import { writeFileSync } from 'node:fs'
export const endless = { type: 'source', class: 'Endless', version: '1', config: {}, async *read() {
  writeFileSync('began', '')
  for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
} }`

afterAll(removeScratch)

/** The process ids by the name of the service. */
function childrenOf({ child: { pid } }: Ottla): Record<string, number> {
  const ids = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)
  return Object.fromEntries(ids.map((id) => [readFileSync(`/proc/${id}/cmdline`, 'utf8').split('\0')[2]!, Number(id)]))
}

function dev(cwd: string, ...args: string[]): Ottla {
  const node = new Ottla(['dev', '--json', '--kafka-port', '0', '--http-port', '0', ...args], { cwd })
  onTestFinished(() => void node.child.kill('SIGKILL'))
  return node
}

it.runIf(process.platform === 'linux')(
  'S53: services start on first use and cannot stop the broker',
  async () => {
    const dir = scratchDir()
    writeFileSync(join(dir, 'endless.mjs'), ENDLESS)
    const node = dev(dir, '--connector', './endless.mjs')
    const { kafka, http, connect, registry } = await node.json()
    expect(Object.keys(childrenOf(node))).toEqual(['connect'])
    const status = async (url: string): Promise<number> => (await fetch(url)).status
    const useBoth = (): Promise<number[]> => Promise.all([`${http}/api/topics`, `${registry}/subjects`].map(status))
    expect(await useBoth()).toEqual([200, 200])

    const before = childrenOf(node)
    for (const name of ['console', 'registry']) process.kill(before[name]!, 'SIGKILL')
    await vi.waitFor(() => expect(node.err.match(/restarting it/g)).toHaveLength(2), WAIT)
    expect(await useBoth()).toEqual([200, 200])

    const body = JSON.stringify({ name: 'endless', config: { 'connector.class': 'Endless' } })
    const headers = { 'content-type': 'application/json' }
    fetch(`${connect}/connectors`, { method: 'POST', headers, body }).catch(() => {})
    await vi.waitFor(() => expect(existsSync(join(dir, 'began'))).toBe(true), WAIT)
    await clientOnce(kafka, 'quiet')
    expect(await status(`${http}/readyz`)).toBe(200)

    // The children have the same standard output, so it closes only when all have ended, also the hanging one.
    node.child.kill('SIGKILL')
    await node.ended

    const next = dev(dir, '--no-connectors', '--connector', './endless.mjs')
    const { connect: again } = await next.json()
    expect((await fetch(`${again}/connectors/endless`, { method: 'DELETE' })).status).toBe(204)
    expect(await (await fetch(`${again}/readyz`)).text()).toContain('--no-connectors')
    next.child.kill('SIGTERM')
    expect(await next.ended).toMatchObject({ code: 0 })
  },
  120_000,
)
