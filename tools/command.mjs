// Runs the `ottla` command of this clone as a bundle, because a bundle starts several times faster than hundreds of
// source files. Each change of the sources gives a new bundle, so old code never runs.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { fail, installIfMissing, root, runAndExit } from './bootstrap.mjs'

const BUNDLES = join(root, 'node_modules', '.cache', 'ottla')
const DAY_MS = 86_400_000

/**
 * Runs the command and ends with its status. `devCommand` is the command that the user types for `ottla dev`. Messages
 * with advice contain it.
 */
export async function runCommand(args, { cwd, devCommand = 'npx ottla dev' }) {
  installIfMissing()
  const folder = await currentBundle().catch((error) =>
    fail(`The ottla command could not be built from its sources: ${error.message}`),
  )
  const environment = {
    OTTLA_COMMAND: 'npx ottla',
    OTTLA_DEV_COMMAND: devCommand,
    OTTLA_STOP_WITH_PARENT: String(process.pid),
    // Node keeps compiled code in this folder and loads it at the next start.
    NODE_COMPILE_CACHE: join(folder, 'code'),
  }
  runAndExit(process.execPath, [join(folder, 'command.js'), ...args], environment, cwd)
}

/** Returns the folder with `command.js`, the bundle of the current sources. Rejects if they cannot be bundled. */
export async function currentBundle() {
  const folder = join(BUNDLES, stateOfSources())
  const now = new Date()
  if (existsSync(folder)) {
    utimesSync(folder, now, now)
    return folder
  }
  // Another process may build the same bundle at this moment. The first complete one is kept.
  const draft = `${folder}.${process.pid}`
  mkdirSync(draft, { recursive: true })
  try {
    const [{ bundleCommand }, { bundleConsole }] = await Promise.all([
      import('./build/command.mjs'),
      import('./build/console.mjs'),
    ])
    await Promise.all([bundleCommand(draft), bundleConsole(join(draft, 'console'))])
    renameSync(draft, folder)
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    if (!existsSync(folder)) throw error
  }
  removeOldBundles(now)
  return folder
}

/** A text that changes when a file of the bundle is changed, added, renamed or removed. */
function stateOfSources() {
  const hash = createHash('sha1')
  const add = (path) => {
    const { size, mtimeMs, ctimeMs, ino } = statSync(path)
    hash.update(`${path}\0${size} ${mtimeMs} ${ctimeMs} ${ino}\n`)
  }
  add(join(root, 'package-lock.json'))
  add(join(root, 'tools', 'build', 'command.mjs'))
  add(join(root, 'tools', 'build', 'console.mjs'))
  const packages = join(root, 'packages')
  const groups = readdirSync(packages, { withFileTypes: true }).filter((entry) => entry.isDirectory())
  const folders = groups.flatMap((group) => readdirSync(join(packages, group.name)).map((one) => join(group.name, one)))
  for (const name of folders.sort()) {
    const manifest = join(packages, name, 'package.json')
    if (!existsSync(manifest)) continue
    add(manifest)
    addSources(join(packages, name, 'src'), add)
    addSources(join(packages, name, 'app'), add)
  }
  return hash.digest('hex')
}

function addSources(folder, add) {
  if (!existsSync(folder)) return
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) addSources(path, add)
    else if (!entry.name.endsWith('.test.ts')) add(path)
  }
}

/** Removes bundles that nobody has started for a day. Running nodes have already loaded all their files. */
function removeOldBundles(now) {
  for (const name of readdirSync(BUNDLES)) {
    const path = join(BUNDLES, name)
    if (now.getTime() - statSync(path).mtimeMs > DAY_MS) rmSync(path, { recursive: true, force: true })
  }
}
