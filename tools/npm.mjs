// Runs npm and the programs it installs, on every operating system.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Returns the `[command, args, options]` that `spawn` needs to run npm. On Windows, npm is a batch file, which Node
 * only starts through a shell.
 */
export function npmCommand(args, options = {}) {
  if (process.platform !== 'win32') return ['npm', args, options]
  return [`npm ${args.map((arg) => `"${arg}"`).join(' ')}`, [], { ...options, shell: true }]
}

/** Runs npm and returns its standard output, if that is piped. Throws if npm fails. */
export function runNpm(args, options = {}) {
  const { error, status, stdout, stderr } = spawnSync(...npmCommand(args, { encoding: 'utf8', ...options }))
  if (error !== undefined) throw new Error(`could not run npm: ${error.message}`, { cause: error })
  if (status !== 0) throw new Error(`npm ${args[0]} exited with status ${status}\n${stderr ?? ''}`)
  return stdout ?? ''
}

/**
 * Compares the lock file in `directory` with the installed packages, whoever installed them. Returns `missing`,
 * `outdated` or `current`.
 */
export function installationState(directory) {
  // npm writes this file last, so an interrupted installation lacks it. Its content is unreliable: `npm run lock`
  // updates it without installing anything.
  if (!existsSync(join(directory, 'node_modules', '.package-lock.json'))) return 'missing'
  const isInstalled = ([path, locked]) => {
    const manifest = join(directory, path, 'package.json')
    if (!existsSync(manifest)) return locked.optional === true && !isBinaryForThisPlatform(locked)
    return locked.link === true || readJson(manifest).version === locked.version
  }
  const { packages } = readJson(join(directory, 'package-lock.json'))
  const dependencies = Object.entries(packages).filter(([path]) => path.includes('node_modules/'))
  return dependencies.every(isInstalled) ? 'current' : 'outdated'
}

/** Such a binary is absent after `--omit=optional`, or if another operating system installed `node_modules`. */
function isBinaryForThisPlatform({ os, cpu, libc }) {
  return libc === undefined && [os].flat().includes(process.platform) && [cpu].flat().includes(process.arch)
}

/** Installs the locked dependencies of `directory`, unless they are already installed. Throws if npm fails. */
export function installDependencies(directory) {
  const state = installationState(directory)
  if (state === 'current') return
  console.error('Installing dependencies (once) ...')
  // `npm ci` would first delete node_modules, from which another command may be running.
  const command = state === 'missing' ? ['ci'] : ['install', '--no-save']
  const everything = ['--include=dev', '--include=optional']
  const quiet = ['--no-audit', '--no-fund', '--loglevel=error']
  runNpm([...command, ...everything, '--ignore-scripts', ...quiet], { cwd: directory, stdio: ['ignore', 2, 2] })
}

/**
 * Returns the JavaScript file behind the command `name` of a package installed in `directory`. Run it with Node: the
 * entries of `node_modules/.bin` are shell scripts on Windows.
 */
export function packageScript(directory, packageName, name = packageName) {
  const folder = join(directory, 'node_modules', packageName)
  return join(folder, readJson(join(folder, 'package.json')).bin[name])
}

function readJson(path) {
  return JSON.parse(readFileSync(path, 'utf8'))
}
