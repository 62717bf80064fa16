// Installs the packed packages into a project, with `kafkajs` as the name of @ottla/kafkajs. Then frameworks and tools
// load them: NestJS, esbuild, Jest, TypeScript and OpenTelemetry's instrumentation.

import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { cacheDir, interopDir, nodeBinary, rootDir } from '../harness/cache.ts'

const dir = mkdtempSync(join(tmpdir(), 'interop-frameworks-'))
const [dist, project] = [join(dir, 'dist'), join(dir, 'project')]
const LIMIT_MS = 180_000
let server: RunningKafka

/** Rejects unless the program ends by itself, and with 0. */
async function run(program: string, args: readonly string[], cwd: string = project): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { cwd, timeout: LIMIT_MS }).catch(
    (error: Error & { stdout: string }) => {
      throw new Error(`${error.message}\n${error.stdout}`)
    },
  )
  return stdout
}

async function resultOf(file: string, ...args: readonly string[]): Promise<unknown> {
  return JSON.parse(await run(nodeBinary, [file, server.bootstrapServers, ...args]))
}

beforeAll(async () => {
  await run(nodeBinary, ['tools/build.ts', dist], rootDir)
  cpSync(join(cacheDir, 'npm-frameworks'), project, { recursive: true, verbatimSymlinks: true })
  cpSync(join(import.meta.dirname, 'frameworks'), project, { recursive: true })
  const tarball = (name: RegExp): string => `file:${join(dist, readdirSync(dist).find((file) => name.test(file))!)}`
  const packages = [`ottla@${tarball(/^ottla-\d/)}`, `kafkajs@${tarball(/^ottla-kafkajs-/)}`]
  await run('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline', ...packages])
  server = await startKafka()
}, 2 * LIMIT_MS)

afterAll(async () => {
  await server?.stop()
  rmSync(dir, { recursive: true, force: true })
})

test('NestJS has events and requests, as ES modules', async () => {
  expect(await resultOf('nest.mjs')).toEqual({ sum: 6, order: { id: 7 }, hasDefault: 'function' })
})

test('NestJS has requests, as CommonJS', async () => {
  const program = readFileSync(join(interopDir, 'protocol', 'scenarios', 'nestjs-service.cjs'), 'utf8')
  const end = `const { log } = console
console.log = (line) => void (log(line), line.startsWith('got') && process.exit())`
  writeFileSync(join(project, 'nest.cjs'), `${program}\n${end}\n`)
  expect(await run(nodeBinary, ['nest.cjs', server.bootstrapServers, 'sums', 'sums'])).toContain('got 6')
})

test.each(['cjs', 'esm'] as const)(
  'a bundle in the format %s runs alone, with all codecs and with spans',
  async (format) => {
    // No folder above the bundle has packages. The SDK is CommonJS, so only it needs `require` in an ES module.
    const outfile = join(dir, `function.${format === 'cjs' ? 'cjs' : 'mjs'}`)
    const options = {
      bundle: true,
      platform: 'node',
      format,
      outfile,
      absWorkingDir: project,
      logLevel: 'silent',
    } as const
    const entries = ['kafkajs', 'ottla/client', 'ottla/kafkajs', 'ottla/schema', 'ottla/streams']
    const contents = entries.map((name, at) => `export * as entry${at} from '${name}'`).join('\n')
    expect((await build({ ...options, stdin: { contents, resolveDir: project } })).warnings).toEqual([])
    await run(nodeBinary, [outfile], dir)
    const js =
      format === 'esm' ? `const require = process.getBuiltinModule('module').createRequire(import.meta.url)` : ''
    await build({ ...options, entryPoints: ['function.mjs'], banner: { js } })
    const values = ['none', 'gzip', 'snappy', 'lz4', 'zstd', 'kafkajs']
    expect(await resultOf(outfile, format)).toEqual({ values, sends: 6, serde: 'function' })
  },
)

test('Jest runs a test with a broker, without a flag', async () => {
  cpSync(join(project, 'jest-spec.cjs'), join(project, 'orders.test.js'))
  const report = await run(nodeBinary, ['node_modules/jest/bin/jest.js', '--json'])
  expect(JSON.parse(report)).toMatchObject({ numPassedTests: 2, success: true })
})

test("OpenTelemetry's instrumentation for KafkaJS makes the spans, and there are no second ones", async () => {
  const by = '@opentelemetry/instrumentation-kafkajs'
  expect(await resultOf('instrumented.cjs')).toEqual({
    spans: [`send traced by ${by}`, `process traced by ${by}`],
    sameError: true,
  })
})

test('TypeScript finds the types from both kinds of modules', async () => {
  const code = `import kafkajs, { type CompressionTypes, Kafka } from 'kafkajs'
import type { Message } from 'kafkajs/types'
import { NonRetriableError } from 'ottla/client'
export const all: [typeof Kafka, Error, CompressionTypes.GZIP, Message] = [kafkajs.Kafka, new NonRetriableError(''), 1, { value: '' }]`
  const files = ['types.cts', 'types.mts']
  for (const file of files) writeFileSync(join(project, file), code)
  const types = ['--types', 'node', '--typeRoots', join(rootDir, 'node_modules', '@types')]
  const options = ['--noEmit', '--strict', '--module', 'node16', '--target', 'esnext', ...types]
  expect(await run(join(rootDir, 'node_modules', '.bin', 'tsc'), [...options, ...files])).toBe('')
})

test('the other packages say what to install under the name kafkajs', async () => {
  const wrong = join(dir, 'wrong')
  cpSync(join(dist, 'npm', 'client'), join(wrong, 'node_modules', 'kafkajs'), { recursive: true })
  await expect(run(nodeBinary, ['-e', "require('kafkajs')"], wrong)).rejects.toThrow('"kafkajs": "npm:@ottla/kafkajs"')
})
