// Commands of a shell in a project's folder. Each has its own process group, so that ctrl-c works as in a terminal.
import { spawn } from 'node:child_process'
import { stripVTControlCharacters } from 'node:util'
import { missingLines } from '../../tools/tutorial/steps.ts'
import { until } from '../harness/process.ts'

const LIMIT_MS = 240_000

export type Env = Readonly<Record<string, string>>

export class Terminal {
  static readonly #open = new Set<Terminal>()
  readonly #command: string
  readonly #pid: number
  #output = ''
  #status: number | string | undefined

  constructor(command: string, cwd: string, env: Env) {
    // The variables of this machine must not choose another cluster or database, and npm's not another project.
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(PG|OTTLA_|KAFKA_|LOCAL_SECRET|npm_config_(local_)?prefix)/.test(name),
    )
    const child = spawn('sh', ['-c', command], {
      cwd,
      env: { ...Object.fromEntries(inherited), ...env },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.#command = command
    this.#pid = child.pid!
    Terminal.#open.add(this)
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => (this.#output += text))
    }
    child.on('close', (code, signal) => {
      this.#status = code ?? signal!
      Terminal.#open.delete(this)
    })
  }

  static killAll(): void {
    for (const terminal of Terminal.#open) terminal.kill()
  }

  kill(): void {
    this.#signal('SIGKILL')
  }

  get output(): string {
    return stripVTControlCharacters(this.#output)
  }

  /** Waits for these lines, in which `…` stands for any text. */
  async prints(lines: readonly string[]): Promise<void> {
    const missing = (): string[] => missingLines(lines, this.output)
    const detail = (): string => `has not printed:\n${missing().join('\n')}\n\nIt has printed:\n${this.output}`
    const isOver = (): true | undefined => missing().length === 0 || this.#status !== undefined || undefined
    await until(this.#command, LIMIT_MS, isOver, detail)
    if (missing().length > 0) throw new Error(`${this.#command} ${detail()}`)
  }

  /** Resolves to the exit code or the signal, when no process of the command can print any more. */
  ended(): Promise<number | string> {
    return until(
      `the end of ${this.#command}`,
      LIMIT_MS,
      () => this.#status,
      () => this.output,
    )
  }

  async succeeds(): Promise<this> {
    const status = await this.ended()
    if (status !== 0) throw new Error(`${this.#command} ended with ${status}:\n${this.output}`)
    return this
  }

  async ctrlC(): Promise<void> {
    if (this.#status !== undefined) throw new Error(`${this.#command} has ended by itself:\n${this.output}`)
    const before = this.output.length
    this.#signal('SIGINT')
    await this.ended()
    const last = this.output.slice(before)
    if (/^\s+at /m.test(last)) throw new Error(`${this.#command} has crashed at ctrl-c:\n${last}`)
  }

  #signal(signal: NodeJS.Signals): void {
    try {
      process.kill(-this.#pid, signal)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
}

process.on('exit', () => Terminal.killAll())
