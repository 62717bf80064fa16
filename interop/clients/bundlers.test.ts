// Bundles an application with the default settings of esbuild, webpack and Vite, and runs it without the packages.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { PackedProject } from '../harness/packed.ts'
import { ROUND_TRIP, startSecuredBroker } from './bundled-application.ts'

const project = new PackedProject()
const SILENT = { stdout: '', stderr: '' }
let env: Record<string, string>

beforeAll(async () => {
  await project.install('npm-bundlers', join(import.meta.dirname, 'bundlers'), ['ottla', 'kafkajs', '@ottla/client'])
  env = await startSecuredBroker()
})
afterAll(() => project.remove())

async function resultOf(file: string): Promise<unknown> {
  return JSON.parse(await project.node([file], { cwd: project.outside, env }))
}

test.each([
  ['cjs', 'main.cjs'],
  ['esm', 'main.mjs'],
] as const)('esbuild writes a standalone bundle in the format %s', async (format, file) => {
  const outfile = join(project.outside, file)
  const entryPoints = [join(project.dir, 'main.mjs')]
  expect((await build({ entryPoints, bundle: true, platform: 'node', format, outfile })).warnings).toEqual([])
  expect(await project.withoutPackages(() => resultOf(outfile))).toEqual(ROUND_TRIP)
})

test.each([
  ['webpack', 'main.js'],
  ['vite-standalone', 'main.mjs'],
])('%s writes a standalone bundle without warnings', async (bundler, file) => {
  const folder = join(project.outside, bundler)
  expect(await project.run(process.execPath, ['build.mjs', bundler, folder])).toEqual(SILENT)
  expect(await project.withoutPackages(() => resultOf(join(folder, file)))).toEqual(ROUND_TRIP)
})

test("Vite's default SSR build loads the installed packages", async () => {
  expect(await project.run(process.execPath, ['build.mjs', 'vite', 'dist'])).toEqual(SILENT)
  expect(await resultOf(join(project.dir, 'dist', 'main.mjs'))).toEqual(ROUND_TRIP)
})

test.each(['kafkajs', '@ottla/client', 'ottla/client'])(
  '%s loads the checksum add-on if it is installed',
  async (name) => {
    const code = `require('${name}'); process.on('exit', () => console.log(Object.keys(require.cache).join()))`
    expect(await project.node(['-e', code])).toMatch(/crc32[^,]*\.node/)
  },
)

test.each(['kafkajs', '@ottla/client'])('%s contains neither the broker nor a service', (name) => {
  const folder = join(project.dir, 'node_modules', name)
  const code = globSync(join(folder, '**', '*.js')).map((file) => readFileSync(file, 'utf8'))
  // esbuild names each source file in a comment.
  const groups = new Set(code.join('\n').match(/(?<=^\/\/ packages\/)(?!app\/kafkajs)\w+/gm))
  expect(groups).toEqual(new Set(['core', 'clients']))
  const { dependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { dependencies: object }
  expect(Object.keys(dependencies)).toEqual(['@node-rs/crc32'])
})
