// A user's project outside the clone, with the tarballs of `npm run build` installed by npm.
import { execFile } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { cacheDir, rootDir } from './cache.ts'

/** The name under which a package is installed. */
type PackageName = 'ottla' | 'kafkajs' | '@ottla/client'

const PACKAGES: Readonly<Record<PackageName, { folder: string; tarball: RegExp }>> = {
  ottla: { folder: 'app/ottla', tarball: /^ottla-\d/ },
  kafkajs: { folder: 'app/kafkajs', tarball: /^ottla-kafkajs-/ },
  '@ottla/client': { folder: 'clients/client', tarball: /^ottla-client-/ },
}
const COMMAND_TIMEOUT_MS = 300_000

interface RunOptions {
  readonly cwd?: string
  readonly env?: Readonly<Record<string, string>>
}

export class PackedProject {
  /** The parent of the project. No package can be resolved from here. */
  readonly outside: string = mkdtempSync(join(tmpdir(), 'interop-packed-'))
  readonly dir: string = join(this.outside, 'project')
  readonly dist: string = join(this.outside, 'dist')

  /** Copies a pinned npm project from the cache and the files in `sources`, then builds and installs `names`. */
  async install(pinned: string, sources: string, names: readonly PackageName[]): Promise<void> {
    await this.node(['tools/build.ts', this.dist, ...names.map((name) => PACKAGES[name].folder)], { cwd: rootDir })
    cpSync(join(cacheDir, pinned), this.dir, { recursive: true, verbatimSymlinks: true })
    cpSync(sources, this.dir, { recursive: true })
    const specifiers = names.map((name) => {
      const tarball = readdirSync(this.dist).find((file) => file.endsWith('.tgz') && PACKAGES[name].tarball.test(file))!
      return `${name}@file:${join(this.dist, tarball)}`
    })
    await this.run('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline', ...specifiers])
  }

  /** Resolves to the output. Rejects unless the program exits by itself with status 0. */
  async run(
    program: string,
    args: readonly string[],
    { cwd = this.dir, env = {} }: RunOptions = {},
  ): Promise<{ stdout: string; stderr: string }> {
    // Vitest's NODE_ENV would change the defaults of bundlers and of KafkaJS.
    const options = { cwd, env: { ...process.env, NODE_ENV: undefined, ...env }, timeout: COMMAND_TIMEOUT_MS }
    return await promisify(execFile)(program, args, options).catch((error: Error & { stdout: string }) => {
      throw new Error(`${error.message}\n${error.stdout}`)
    })
  }

  /** Runs Node, and resolves to its standard output. */
  async node(args: readonly string[], options?: RunOptions): Promise<string> {
    return (await this.run(process.execPath, args, options)).stdout
  }

  /** Removes our packages and their add-on during `work`, because some bundlers embed paths of the build machine. */
  async withoutPackages<T>(work: () => Promise<T>): Promise<T> {
    const [modules, hidden] = [join(this.dir, 'node_modules'), join(this.outside, 'hidden')]
    const names = ['ottla', 'kafkajs', '@ottla', '@node-rs'].filter((name) => existsSync(join(modules, name)))
    mkdirSync(hidden, { recursive: true })
    for (const name of names) renameSync(join(modules, name), join(hidden, name))
    try {
      return await work()
    } finally {
      for (const name of names) renameSync(join(hidden, name), join(modules, name))
    }
  }

  remove(): void {
    rmSync(this.outside, { recursive: true, force: true })
  }
}
