// Installs missing packages, and runs programs. It needs neither dependencies nor TypeScript, so that an old Node
// gets as far as the version check.
import { spawn } from 'node:child_process'
import { dirname } from 'node:path'
import { isatty } from 'node:tty'
import { fileURLToPath } from 'node:url'
import { npmProcess } from '../packages/app/ottla/npm-process.mjs'
import { installDependencies } from './npm.mjs'

export const root = dirname(dirname(fileURLToPath(import.meta.url)))
/** How often this process checks in ms whether its parent process still runs. */
const PARENT_POLL_MS = 250
const MIN_NODE_MAJOR = 26

/** Installs the dependencies, unless they already match the lock file. Exits if this Node is too old. */
export function installIfMissing() {
  if (Number.parseInt(process.versions.node, 10) < MIN_NODE_MAJOR) {
    fail(`Ottla requires Node ${MIN_NODE_MAJOR} or newer; this is Node ${process.versions.node}`)
  }
  try {
    installDependencies(root)
  } catch (error) {
    fail(error.message)
  }
}

/**
 * Runs a program in the foreground and ends with its status. The program gets all signals that this process gets. It
 * also gets SIGTERM when the process that started this one has ended.
 *
 * SIGHUP means that the terminal was closed. A process without a terminal ignores it, so `nohup npm start &` goes on.
 * (`nohup` makes processes ignore SIGHUP, but Node takes that back when it starts.)
 */
export function runAndExit(command, args, environment = {}, cwd = root) {
  const hasTerminal = [0, 1, 2].some((fd) => isatty(fd))
  const child = spawn(command, args, { cwd, stdio: 'inherit', env: { ...process.env, ...environment } })
  // Windows delivers Ctrl+C to every process of the console, and `kill` would terminate the child during its shutdown.
  const forward = (signal) => process.platform !== 'win32' && child.kill(signal)
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => forward(signal))
  const above = starters()
  let missing = 0
  const watch = setInterval(() => {
    missing = process.ppid === above[0] && above.every(isAlive) ? 0 : missing + 1
    // npm may have died of the same SIGHUP that this process ignores. Check twice, so that the signal has time to
    // arrive.
    if (missing < 2) return
    clearInterval(watch)
    child.kill('SIGTERM')
  }, PARENT_POLL_MS)
  watch.unref()
  process.on('SIGHUP', () => {
    if (hasTerminal) forward('SIGHUP')
    else clearInterval(watch)
  })
  child.on('error', (error) => fail(`could not start ${command}: ${error.message}`))
  child.on('exit', (code, signal) => process.exit(signal ? 1 : (code ?? 1)))
}

/** If one of these processes ends, this process must end, too. npm may be the parent, or the parent of the parent. */
function starters() {
  const npm = npmProcess()
  return npm === null ? [process.ppid] : [process.ppid, npm]
}

function isAlive(pid) {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    // The process exists, but belongs to another user.
    return error.code === 'EPERM'
  }
}

export function fail(message) {
  console.error(message)
  process.exit(1)
}
