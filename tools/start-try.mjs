// Runs `npm start` in a fresh clone without node_modules, as a new user does. The first run installs the dependencies,
// the second does not. Each run must print its banner, answer a request, and stop on SIGTERM. Plain JavaScript for Node
// 20. The last line is `N passed, N failed`.
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePort } from './free-port.mjs'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
/** Limits in ms for programs that hang. The first run downloads the dependencies. */
const LIMIT_MS = 300_000

/** A process that runs under npm needs less than this time in ms to notice that npm has ended. */
const HANG_UP_MS = 2000

let passed = 0
let failed = 0

function check(name, holds, why = '') {
  if (holds) passed++
  else failed++
  console.log(`${holds ? 'ok  ' : 'FAIL'} ${name}${holds ? '' : `\n${why.split('\n').slice(0, 30).join('\n')}`}`)
}

/** True if the node answers ApiVersions version 0 without an error. */
function answers(port) {
  // Key 18, version 0, correlation id 7, no client id.
  const request = Buffer.from('0000000a0012000000000007ffff', 'hex')
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => socket.write(request))
    let answer = Buffer.alloc(0)
    socket.on('data', (data) => {
      answer = Buffer.concat([answer, data])
      if (answer.length < 10) return
      resolve(answer.readInt32BE(4) === 7 && answer.readInt16BE(8) === 0)
      socket.destroy()
    })
    socket.on('error', () => resolve(false))
    socket.on('close', () => resolve(false))
  })
}

/** True if the node stops by itself soon after npm has ended. */
async function isFreeSoon(port) {
  for (let attempt = 0; attempt < 100; attempt++) {
    if (!(await answers(port))) return true
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  return false
}

/** With `hangUp`, all processes get SIGHUP, like after `nohup npm start &` when the terminal is closed. */
async function start(name, clone, command, { installs = false, hangUp = false } = {}) {
  const port = await freePort()
  const [program, ...before] = command
  const args = [...before, '--kafka-port', String(port), '--http-port', '0']
  // Use a separate process group, so that no process is left after a failure.
  const child = spawn(program, args, { cwd: clone, stdio: ['ignore', 'pipe', 'pipe'], detached: true })
  const group = Number(child.pid)
  let output = ''
  const ended = new Promise((resolve) => child.once('exit', (code, signal) => resolve(code ?? signal)))
  const banner = new Promise((resolve) => {
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (data) => {
        output += data
        if (output.includes(`127.0.0.1:${port}`) || output.includes(`localhost:${port}`)) resolve(true)
      })
    }
  })
  const guard = setTimeout(() => process.kill(-group, 'SIGKILL'), LIMIT_MS)
  const ready = await Promise.race([banner, ended.then(() => false)])
  check(`${name}: prints a banner with its address`, ready, output)
  check(`${name}: ${installs ? 'installs' : 'installs nothing'}`, output.includes('Installing') === installs, output)
  if (ready) {
    check(`${name}: answers`, await answers(port), output)
    if (hangUp) {
      process.kill(-group, 'SIGHUP')
      await new Promise((resolve) => setTimeout(resolve, HANG_UP_MS))
      check(`${name}: keeps running when the terminal is closed`, await answers(port), output)
      process.kill(-group, 'SIGTERM')
    } else child.kill('SIGTERM')
    const code = await ended
    // The signal kills npm, so its status says nothing.
    if (!command.includes('npm'))
      check(`${name}: ends with 0 on SIGTERM`, code === 0, `it ended with ${code}\n${output}`)
  }
  check(`${name}: leaves nothing behind`, await isFreeSoon(port), output)
  clearTimeout(guard)
  try {
    process.kill(-group, 'SIGKILL')
  } catch (error) {
    // ESRCH is normal: all processes have ended.
    if (error.code !== 'ESRCH') throw error
  }
}

/** Runs `npx ottla` in a folder of the clone. It must read standard input and find files relative to that folder. */
function command(clone) {
  const run = (args, input) =>
    spawnSync('npx', ['--no', 'ottla', ...args], { cwd: join(clone, 'docs'), input, encoding: 'utf8' })
  const message = run(['debug', 'message'], '{"type":"ListGroupsRequest","version":0,"hex":""}\n')
  const expected = '{"type":"ListGroupsRequest","version":0,"json":{},"hex":""}\n'
  check('npx ottla debug message', message.stdout === expected, message.stdout + message.stderr)
  const log = run(['debug', 'log', 'nothing.log'], '')
  check('npx ottla debug log, no such file', log.status !== 0 && log.stderr.includes('nothing.log'), log.stderr)
}

const scratch = mkdtempSync(join(tmpdir(), 'ottla-start-'))
try {
  const clone = join(scratch, 'ottla')
  const done = spawnSync('git', ['clone', '--quiet', root, clone], { encoding: 'utf8' })
  if (done.status !== 0) throw new Error(`git clone: ${done.stderr}`)
  await start('first npm start', clone, ['npm', 'start', '--'], { installs: true })
  await start('second npm start', clone, ['npm', 'start', '--'])
  await start('nohup npm start -- --memory', clone, ['nohup', 'npm', 'start', '--', '--memory'], { hangUp: true })
  command(clone)
  await start('without npm', clone, ['node', 'tools/start.mjs'])
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
console.log(`${passed} passed, ${failed} failed`)
process.exit(failed === 0 ? 0 : 1)
