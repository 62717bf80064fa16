// Finds the npm that runs this application.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'

/**
 * Returns the process id of the `npm` or `npx` that runs this application, or null if there is none. A signal that ends
 * npm does not reach the application, so the application must notice the end of npm itself.
 */
export function npmProcess() {
  if (process.env.npm_lifecycle_event === undefined || process.platform === 'win32') return null
  const { name, parent } = describe(process.ppid)
  // npm runs a shell. Some shells start this application as a child process. Others, like bash, replace themselves by
  // the application.
  const pid = /(^|[/-])\w*sh$/.test(name) ? parent : process.ppid
  return pid > 1 ? pid : null
}

function describe(pid) {
  const status = `/proc/${pid}/status`
  if (existsSync(status)) {
    const text = readFileSync(status, 'utf8')
    return { name: /^Name:\s*(.*)/m.exec(text)[1], parent: Number(/^PPid:\s*(\d+)/m.exec(text)[1]) }
  }
  const { stdout } = spawnSync('ps', ['-o', 'ppid=,comm=', '-p', String(pid)], { encoding: 'utf8' })
  const [, parent = '0', name = ''] = /^\s*(\d+)\s+(.*\S)/.exec(stdout ?? '') ?? []
  return { name, parent: Number(parent) }
}
