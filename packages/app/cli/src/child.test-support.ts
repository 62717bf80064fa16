/** Runs the command for tests, as a child process. Commands that must fail can also run inside this process. */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorText } from '@ottla/host/process'
import { PeerConnection } from '@ottla/net'
import { NodeClock, NodeNetwork } from '@ottla/server'
import { program } from './program.ts'

/** The bundle that the test runner has built, or the source if there is none. */
export const MAIN: string = process.env['OTTLA_TEST_COMMAND'] ?? join(import.meta.dirname, 'main.ts')
/** The code of child processes in the same bundle. */
export const CHILD_CODE: string | undefined = MAIN.endsWith('.js') ? join(MAIN, '..', 'service.js') : undefined

export interface Ended {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

export class Ottla {
  readonly child: ChildProcess
  readonly ended: Promise<Ended>
  out = ''
  err = ''

  /** `under` is a command that runs the node, for example `nohup`. */
  constructor(
    args: readonly string[],
    options: { readonly cwd?: string; readonly env?: Record<string, string>; readonly under?: readonly string[] } = {},
  ) {
    const [program, ...rest] = [...(options.under ?? []), process.execPath, MAIN, ...args]
    this.child = spawn(program!, rest, {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      stdio: ['pipe', 'pipe', 'pipe'],
    })
    this.child.stdout!.on('data', (data: Buffer) => {
      this.out += data.toString()
    })
    this.child.stderr!.on('data', (data: Buffer) => {
      this.err += data.toString()
    })
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code) => resolve({ code, out: this.out, err: this.err }))
    })
  }

  /** Waits until standard output contains `text`, then resolves to all of it. Rejects if the process ends before. */
  async says(text: string): Promise<string> {
    let over = false
    void this.ended.then(() => {
      over = true
    })
    while (!this.out.includes(text)) {
      if (over) throw new Error(`it ended before it said ${JSON.stringify(text)}: ${this.out}${this.err}`)
      await new Promise((resolve) => setTimeout(resolve, 10))
    }
    return this.out
  }

  /** Waits for the line that `--json` prints, and parses it. */
  async json(): Promise<{
    kafka: string
    http: string
    registry: string
    gateway: string
    connect: string
    sql: string
    data: string | null
    clusterId: string
    readyMs: number
  }> {
    return JSON.parse((await this.says('}\n')).split('\n')[0]!) as Awaited<ReturnType<Ottla['json']>>
  }
}

export async function ottla(args: readonly string[], options?: ConstructorParameters<typeof Ottla>[1]): Promise<Ended> {
  return await new Ottla(args, options).ended
}

/** Returns the error line of a command that must fail. The command runs in this process, because that is faster. */
export async function failureOf(args: readonly string[]): Promise<string> {
  const command = program()
  let usage = ''
  for (const one of [command, ...command.commands, ...command.commands.flatMap(({ commands }) => commands)]) {
    one.exitOverride().configureOutput({ writeErr: (text) => void (usage += text) })
  }
  try {
    await command.parseAsync(['node', 'ottla', ...args])
  } catch (error) {
    if (usage !== '') return usage
    const text = errorText(error)
    if (text.includes('\n')) throw new Error(`not one line: ${text}`, { cause: error })
    return text
  }
  throw new Error(`ottla ${args.join(' ')} did not fail`)
}

/** Connects as a client with this id, and gets a response. */
export async function clientOnce(kafka: string, clientId: string): Promise<void> {
  const peer = await PeerConnection.connect({
    network: new NodeNetwork(),
    address: { host: '127.0.0.1', port: portOf(kafka) },
    clock: new NodeClock(),
    clientId,
  })
  try {
    const { errorCode } = await peer.apiVersions('test', '1')
    if (errorCode !== 0) throw new Error(`ApiVersions was answered with error ${errorCode}`)
  } finally {
    peer.close()
  }
}

export function portOf(address: string): number {
  return Number(address.split(':').at(-1))
}

/** Occupies a port of 127.0.0.1. Close the server to free the port. */
export async function takenPort(): Promise<{ readonly port: number; readonly server: Server }> {
  const server = createServer()
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  return { port: (server.address() as { port: number }).port, server }
}

const scratch: string[] = []

export function scratchDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-cli-'))
  scratch.push(dir)
  return dir
}

export function removeScratch(): void {
  for (const dir of scratch.splice(0)) rmSync(dir, { recursive: true, force: true })
}
