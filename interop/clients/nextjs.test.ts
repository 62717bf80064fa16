// Builds a Next.js application without a configuration file, and serves it without the client packages.
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { PackedProject } from '../harness/packed.ts'
import { startChild, stopChild } from '../harness/process.ts'
import { ROUND_TRIP, startSecuredBroker } from './bundled-application.ts'
import { checkService, writeGuide } from './framework-guide.ts'

const project = new PackedProject()
const NEXT = 'node_modules/next/dist/bin/next'
const START = [NEXT, 'start', '--hostname', '127.0.0.1']
let env: Record<string, string>

beforeAll(async () => {
  await project.install('npm-bundlers', join(import.meta.dirname, 'bundlers'), ['ottla', 'kafkajs', '@ottla/client'])
  writeGuide('Next.js', project.dir)
  env = { ...(await startSecuredBroker()), NEXT_TELEMETRY_DISABLED: '1', NODE_ENV: 'production' }
})
afterAll(() => project.remove())

test.each([
  ['Turbopack', []],
  ['webpack', ['--webpack']],
])('with %s, a route produces and consumes, and the guide works', async (_, flags) => {
  const { stdout, stderr } = await project.run(process.execPath, [NEXT, 'build', ...flags], { env })
  expect(stdout + stderr).not.toMatch(/warning/i)
  await project.withoutPackages(async () => {
    const port = await freePort()
    const server = startChild(process.execPath, START, { ...env, PORT: String(port) }, project.dir)
    await expect.poll(() => server.output(), { timeout: 60_000 }).toContain('Ready')
    const response = await fetch(`http://127.0.0.1:${port}/round-trip`, { method: 'POST' })
    expect(response.status, server.output()).toBe(200)
    expect(await response.json()).toEqual(ROUND_TRIP)
    await stopChild(server)
    await checkService(project.dir, START, { hasConsumer: false, exit: 143 })
  })
})
