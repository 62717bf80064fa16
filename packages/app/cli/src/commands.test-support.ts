/** Runs commands inside this process, because a new process for each command would take much longer. */
import { Readable } from 'node:stream'
import { errorText } from '@ottla/host/process'
import { vi } from 'vitest'
import { exitCodeOf } from './exit-codes.ts'
import { program } from './program.ts'

export interface Ran {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Runs `ottla ...args`, and returns its output and exit code. Do not run two commands at the same time. */
export async function run(...args: readonly string[]): Promise<Ran> {
  let out = ''
  let err = ''
  const stdout = vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    out += String(text)
    return true
  })
  const stderr = vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    err += String(text)
    return true
  })
  let code = 0
  try {
    const root = program()
    root.exitOverride()
    await root.parseAsync(['node', 'ottla', ...args])
  } catch (error) {
    if ((error as Error).name === 'CommanderError') {
      code = (error as { exitCode: number }).exitCode === 0 ? 0 : 2
    } else {
      code = exitCodeOf(error)
      err += `ottla: ${errorText(error)}\n`
    }
  } finally {
    stdout.mockRestore()
    stderr.mockRestore()
  }
  return { code, out, err }
}

/** Runs a command that must succeed, and returns its standard output. */
export async function output(...args: readonly string[]): Promise<string> {
  const ran = await run(...args)
  if (ran.code !== 0) throw new Error(`ottla ${args.join(' ')} ended with ${ran.code}: ${ran.err}`)
  return ran.out
}

/** Runs a command that reads `input` from standard input. */
export async function runWith(input: string, ...args: readonly string[]): Promise<Ran> {
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from(input)]) as never)
  try {
    return await run(...args)
  } finally {
    stdin.mockRestore()
  }
}
