// Containers without a container engine. Each has processes, mounts and a host name of its own. Its root file system is
// a directory.
import { readFileSync } from 'node:fs'
import { type Child, runCommand, startChild, until } from '../harness/process.ts'
import { HOME } from './image-root.ts'

const LIMIT_MS = 60_000

export type Settings = Readonly<Record<string, string>>

export class Container {
  readonly #before: readonly string[]
  readonly #child: Child

  /**
   * Runs `command` as process 1, only with the variables in `settings`. `namespace` is the network of the container.
   */
  constructor(root: string, settings: Settings, command: readonly string[], namespace: string | null = null) {
    const network = namespace === null ? [] : ['ip', 'netns', 'exec', namespace]
    const own = ['--mount', '--pid', '--uts', '--fork', `--root=${root}`, '--wd=/', '--mount-proc=/proc']
    const variables = Object.entries({ PATH: '/usr/local/bin:/usr/bin:/bin', HOME, ...settings })
    const user = ['--setgid=1000', '--setuid=1000', 'env', '-i', ...variables.map((pair) => pair.join('='))]
    this.#before = [...network, 'unshare', ...own, ...user]
    this.#child = startChild(this.#before[0]!, [...this.#before.slice(1), ...command])
  }

  /** Waits until the log contains a text. */
  async logs(text: string): Promise<void> {
    const found = (): true | undefined => {
      if (this.#child.output().includes(text)) return true
      if (this.#child.ended()) throw new Error(`the container has ended:\n${this.#child.output()}`)
      return undefined
    }
    await until(`the log has "${text}"`, LIMIT_MS, found, () => this.#child.output())
  }

  /** Runs another command in the container, and returns its standard output. */
  async run(command: string, stdin = ''): Promise<string> {
    const args = [...this.#before.slice(1), ...command.split(' ')]
    const { code, stdout, stderr } = await runCommand(this.#before[0]!, args, { stdin })
    if (code !== 0) throw new Error(`${command} ended with ${code}: ${stdout}${stderr}`)
    return stdout
  }

  /** Kills process 1. Then the kernel kills the others. */
  async kill(): Promise<void> {
    const { pid } = this.#child.process
    const children = this.#child.ended() ? '' : readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
    for (const child of children.split(' ').filter(Boolean)) process.kill(Number(child), 'SIGKILL')
    await this.#child.exited
  }
}
