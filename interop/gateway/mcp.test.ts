// The conformance tool of the Model Context Protocol checks the built `ottla mcp`. Its other scenarios need tools,
// resources and prompts with fixed names, which only a test server has.
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { cacheDir } from '../harness/cache.ts'
import { runCommand, stopChild, until } from '../harness/process.ts'
import { ottlaChild } from '../harness/targets/ottla.ts'

const server = ottlaChild(['mcp', '--port', '0'])
afterAll(() => stopChild(server))
const url = await until('the address', 60_000, () => /http:\S+\/mcp/.exec(server.output())?.[0])
const tool = join(cacheDir, 'npm-mcp/node_modules/.bin/conformance')

test.each(['server-initialize', 'ping', 'tools-list', 'dns-rebinding-protection'])('%s', async (scenario) => {
  const { code, stdout, stderr } = await runCommand(process.execPath, [
    tool,
    'server',
    '--url',
    url,
    '--scenario',
    scenario,
  ])
  expect(stdout + stderr).toMatch(/Passed: ([1-9])\/\1, 0 failed/)
  expect(code).toBe(0)
})
