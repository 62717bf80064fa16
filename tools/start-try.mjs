// Runs `npm start` as a new user does: in a fresh clone, in a path with a space, and with git converting line endings.
// Only the first run may install the dependencies. Each run must print its banner, store and return a record, and stop
// without leaving a process behind. The last line is `N passed, N failed`.
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePort } from './free-port.mjs'
import { npmCommand, runNpm } from './npm.mjs'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
/** Limits in ms for programs that hang. The first run downloads the dependencies. */
const LIMIT_MS = 300_000

/** A process that runs under npm needs less than this time in ms to notice that npm has ended. */
const HANG_UP_MS = 2000

const isWindows = process.platform === 'win32'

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

/** Ends a process that was started in its own group, with all its descendants. */
function killTree(pid) {
  if (isWindows) {
    spawnSync('taskkill', ['/pid', String(pid), '/t', '/f'])
    return
  }
  try {
    process.kill(-pid, 'SIGKILL')
  } catch (error) {
    // All processes have already ended. macOS reports EPERM while they are zombies.
    if (error.code !== 'ESRCH' && error.code !== 'EPERM') throw error
  }
}

/** Runs `npx ottla` in a subfolder of the clone. */
function ottla(clone, args, input = '') {
  const options = { cwd: join(clone, 'docs'), input, encoding: 'utf8', timeout: LIMIT_MS }
  return spawnSync(...npmCommand(['exec', '--no', '--', 'ottla', ...args], options))
}

function checkRoundTrip(name, clone, port) {
  const target = ['starts', '-b', `127.0.0.1:${port}`]
  const produced = ottla(clone, ['produce', ...target], `${name}\n`)
  const consumed = ottla(clone, ['consume', ...target, '-e'])
  check(`${name}: stores a record`, consumed.stdout.endsWith(`${name}\n`), produced.stderr + consumed.stderr)
}

/** With `hangUp`, all processes get SIGHUP, like after `nohup npm start &` when the terminal is closed. */
async function start(name, clone, command, { installs = false, hangUp = false } = {}) {
  const port = await freePort()
  const [program, ...before] = command
  const args = [...before, '--kafka-port', String(port), '--http-port', '0']
  // Use a separate process group, so that no process is left after a failure.
  const options = { cwd: clone, stdio: ['ignore', 'pipe', 'pipe'], detached: !isWindows }
  const child = program === 'npm' ? spawn(...npmCommand(args, options)) : spawn(program, args, options)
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
  const guard = setTimeout(() => killTree(group), LIMIT_MS)
  const ready = await Promise.race([banner, ended.then(() => false)])
  check(`${name}: prints a banner with its address`, ready, output)
  check(`${name}: ${installs ? 'installs' : 'installs nothing'}`, output.includes('Installing') === installs, output)
  if (ready) {
    check(`${name}: answers`, await answers(port), output)
    checkRoundTrip(name, clone, port)
    if (hangUp) {
      process.kill(-group, 'SIGHUP')
      await new Promise((resolve) => setTimeout(resolve, HANG_UP_MS))
      check(`${name}: keeps running when the terminal is closed`, await answers(port), output)
      process.kill(-group, 'SIGTERM')
    } else if (isWindows) {
      killTree(group)
    } else {
      child.kill('SIGTERM')
    }
    const code = await ended
    // The signal kills npm, so its status says nothing.
    if (!command.includes('npm')) {
      check(`${name}: ends with 0 on SIGTERM`, code === 0, `it ended with ${code}\n${output}`)
    }
  }
  check(`${name}: leaves nothing behind`, await isFreeSoon(port), output)
  clearTimeout(guard)
  killTree(group)
}

/** Runs `npx ottla` in a folder of the clone. It must read standard input and find files relative to that folder. */
function command(clone) {
  const message = ottla(clone, ['debug', 'message'], '{"type":"ListGroupsRequest","version":0,"hex":""}\n')
  const expected = '{"type":"ListGroupsRequest","version":0,"json":{},"hex":""}\n'
  check('npx ottla debug message', message.stdout === expected, message.stdout + message.stderr)
  const log = ottla(clone, ['debug', 'log', 'nothing.log'], '')
  check('npx ottla debug log, no such file', log.status !== 0 && log.stderr.includes('nothing.log'), log.stderr)
}

const scratch = mkdtempSync(join(tmpdir(), 'ottla-start-'))
try {
  const clone = join(scratch, 'my projects', 'ottla')
  const done = spawnSync('git', ['clone', '--quiet', '--config', 'core.autocrlf=true', root, clone], {
    encoding: 'utf8',
  })
  if (done.status !== 0) throw new Error(`git clone: ${done.stderr}`)
  check('shell scripts keep their line endings', !readFileSync(join(clone, '.ci', 'run'), 'utf8').includes('\r'))
  await start('first npm start', clone, ['npm', 'start', '--'], { installs: true })
  command(clone)
  // Windows has neither SIGHUP nor SIGTERM.
  if (!isWindows) {
    await start('nohup npm start -- --memory', clone, ['nohup', 'npm', 'start', '--', '--memory'], { hangUp: true })
    await start('without npm', clone, ['node', 'tools/start.mjs'])
  }
  runNpm(['ci', '--no-audit', '--no-fund'], { cwd: clone })
  await start('npm start after npm ci', clone, ['npm', 'start', '--'])
} finally {
  rmSync(scratch, { recursive: true, force: true, maxRetries: 5 })
}
console.log(`${passed} passed, ${failed} failed`)
process.exit(failed === 0 ? 0 : 1)
