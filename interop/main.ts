// `npm run interop -- NAME... [OPTIONS OF VITEST]`: installs what the test files need, and runs them one after another.
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { interopDir, rootDir } from './harness/cache.ts'
import { install } from './harness/install.ts'
import { NEEDS, testFiles } from './harness/needs.ts'
import { askedServer } from './harness/options.ts'
import { cannotMakeNetworks, IN_OWN_NETWORK } from './harness/own-network.ts'
import { Podman } from './harness/podman.ts'

const args = process.argv.slice(2)
const firstOption = args.findIndex((arg) => arg.startsWith('-'))
const names = firstOption < 0 ? args : args.slice(0, firstOption)
const options = args.slice(names.length)

function usage(problem: string): never {
  console.error(`${problem}\n\nusage: npm run interop -- FILE|FOLDER... [-t PATTERN]\n\n${testFiles().join('\n')}`)
  process.exit(2)
}

function filesOf(argument: string): string[] {
  const name = argument.replaceAll(/^interop\/|\.test\.ts$|\/$/g, '')
  const files = testFiles().filter((file) => file === name || file.startsWith(`${name}/`))
  return files.length > 0 ? files : usage(`There is no test file or folder ${argument}.`)
}

/** Returns true if the file has passed. */
async function runFile(file: string): Promise<boolean> {
  const needs = NEEDS[file] ?? usage(`Add ${file} to interop/harness/needs.ts.`)
  install(needs)
  if (askedServer !== undefined && askedServer !== 'ottla' && askedServer !== '4.4.0') install([`kafka-${askedServer}`])
  const scratch = mkdtempSync(join(tmpdir(), 'ottla-'))
  // Databases and containers run as other users.
  chmodSync(scratch, 0o1777)
  const isIsolated = needs.includes('network-tools') && cannotMakeNetworks() === null
  if (isIsolated && needs.includes('podman')) {
    const packageFile = process.env['OTTLA_INTEROP_PACKAGE']
    await new Podman(scratch).buildImage(packageFile === undefined ? {} : { packageFile })
  }
  const vitest = [
    join(rootDir, 'node_modules', 'vitest', 'vitest.mjs'),
    'run',
    '--config',
    join(interopDir, 'vitest.config.ts'),
  ]
  const [command, ...rest] = [
    ...(isIsolated ? IN_OWN_NETWORK : []),
    process.execPath,
    ...vitest,
    join(interopDir, `${file}.test.ts`),
    ...options,
  ]
  const { status } = spawnSync(command!, rest, { stdio: 'inherit', env: { ...process.env, TMPDIR: scratch } })
  if (status === 0) rmSync(scratch, { recursive: true, force: true })
  else console.log(`The files of ${file} are in ${scratch}.`)
  return status === 0
}

if (names.length === 0) usage('Name a test file or a folder.')
// Otherwise, each `ottla` process would spend seconds stripping the types from its sources.
process.env['NODE_COMPILE_CACHE'] ??= join(rootDir, 'node_modules', '.cache', 'interop-code')
const failed: string[] = []
for (const file of names.flatMap(filesOf)) {
  if (!(await runFile(file))) failed.push(file)
}
if (failed.length > 0) console.log(`failed: ${failed.join(', ')}`)
process.exitCode = failed.length === 0 ? 0 : 1
