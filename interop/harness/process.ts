// Child processes of the tests. Each is ended by its own pid. The end of its output is kept for error messages.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'

const TAIL_MAX = 64 * 1024

/** A child process with its exit and the end of its output. */
export interface Child {
  readonly process: ChildProcessWithoutNullStreams
  /** Resolves to the exit code or to the name of the signal. */
  readonly exited: Promise<number | string>
  /** The last 64 KiB of standard output and standard error. */
  output(): string
  ended(): boolean
}

/**
 * A program of another project did not start or timed out, so the test says nothing about Ottla. This is the only
 * failure that CI may try again. Never throw it where Ottla can be the cause.
 */
export class OutsideProgramError extends Error {
  override readonly name = 'OutsideProgramError'
}

/** Waits for the start of an outside program that does not depend on Ottla. */
export async function outsideStart<T>(starting: Promise<T>): Promise<T> {
  try {
    return await starting
  } catch (error) {
    throw new OutsideProgramError((error as Error).message, { cause: error })
  }
}

const running = new Set<ChildProcessWithoutNullStreams>()

export function killAllChildren(): void {
  for (const child of running) child.kill('SIGKILL')
}

// A test that fails or is stopped leaves no process behind.
process.on('exit', killAllChildren)
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    killAllChildren()
    process.kill(process.pid, signal)
  })
}

export function startChild(
  command: string,
  args: readonly string[],
  env: Record<string, string> = {},
  cwd: string = process.cwd(),
): Child {
  const child = spawn(command, args, { stdio: 'pipe', env: { ...process.env, ...env }, cwd })
  running.add(child)
  let tail = ''
  let over = false
  const keep = (chunk: Buffer): void => {
    tail = (tail + chunk.toString('utf8')).slice(-TAIL_MAX)
  }
  child.stdout.on('data', keep)
  child.stderr.on('data', keep)
  // If the child ends while this process writes to it, the exit is reported, not the broken pipe.
  child.stdin.on('error', () => {})
  const exited = new Promise<number | string>((resolve) => {
    child.on('error', (error) => {
      tail += `\n${String(error)}`
      over = true
      resolve('not started')
    })
    child.on('exit', (code, signal) => {
      running.delete(child)
      over = true
      resolve(code ?? signal ?? 'unknown')
    })
  })
  return { process: child, exited, output: () => tail, ended: () => over }
}

/** Asks the child to stop, and kills it after `graceMs`. Resolves when it has ended. */
export async function stopChild(child: Child, graceMs = 20_000): Promise<number | string> {
  if (!child.ended()) child.process.kill('SIGTERM')
  const timer = setTimeout(() => child.process.kill('SIGKILL'), graceMs)
  try {
    return await child.exited
  } finally {
    clearTimeout(timer)
  }
}

export async function killChild(child: Child): Promise<void> {
  if (!child.ended()) child.process.kill('SIGKILL')
  await child.exited
}

/** Runs a command to its end. Returns both outputs separately. */
export async function runCommand(
  command: string,
  args: readonly string[],
  options: {
    readonly stdin?: string | Buffer
    readonly env?: Record<string, string>
    readonly timeoutMs?: number
    readonly cwd?: string
  } = {},
): Promise<{ readonly code: number | string; readonly stdout: string; readonly stderr: string }> {
  const child = startChild(command, args, options.env, options.cwd)
  const out: Buffer[] = []
  const err: Buffer[] = []
  child.process.stdout.on('data', (chunk: Buffer) => out.push(chunk))
  child.process.stderr.on('data', (chunk: Buffer) => err.push(chunk))
  child.process.stdin.end(options.stdin ?? '')
  const timer = setTimeout(() => child.process.kill('SIGKILL'), options.timeoutMs ?? 180_000)
  const closed = new Promise<void>((resolve) => child.process.on('close', () => resolve()))
  const code = await child.exited
  await closed
  clearTimeout(timer)
  return { code, stdout: Buffer.concat(out).toString('utf8'), stderr: Buffer.concat(err).toString('utf8') }
}

/** Resolves to the standard output. Rejects with both outputs if the command fails. */
export async function commandOutput(...[command, args, options]: Parameters<typeof runCommand>): Promise<string> {
  const { code, stdout, stderr } = await runCommand(command, args, options)
  if (code !== 0) throw new Error(`${command} ${args.join(' ')} ended with ${code}:\n${stdout}${stderr}`)
  return stdout
}

export async function sleep(ms: number): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, ms))
}

/**
 * Calls `probe` until it returns a value other than undefined. Throws with `what` and `detail()` after the time limit.
 */
export async function until<T>(
  what: string,
  limitMs: number,
  probe: () => Promise<T | undefined> | T | undefined,
  detail: () => string = () => '',
): Promise<T> {
  const end = Date.now() + limitMs
  for (;;) {
    const found = await probe()
    if (found !== undefined) return found
    if (Date.now() > end) throw new Error(`${what}: not within ${limitMs} ms ${detail()}`)
    await sleep(100)
  }
}
