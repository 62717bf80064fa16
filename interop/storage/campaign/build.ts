// The build under test: a bundle of any checkout, which starts several times faster than its sources.
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as bundler from '../../../tools/build/command.mjs'
import { type Child, commandOutput, runCommand, startChild } from '../../harness/process.ts'

export class Build {
  readonly interposerLibrary: string
  readonly #dir: string
  readonly #command: string
  readonly #env: Record<string, string>

  constructor(outputDir: string) {
    this.#dir = join(outputDir, 'build')
    this.#command = join(this.#dir, 'command.js')
    this.#env = { NODE_COMPILE_CACHE: join(this.#dir, 'code'), NO_COLOR: '1' }
    this.interposerLibrary = join(this.#dir, 'interposer.so')
  }

  async compile(checkout: string): Promise<void> {
    const bundlerUrl = pathToFileURL(join(checkout, 'tools', 'build', 'command.mjs'))
    const { bundleCommand } = (await import(bundlerUrl.href)) as typeof bundler
    await bundleCommand(this.#dir)
    writeFileSync(join(this.#dir, 'package.json'), '{ "type": "module" }')
    symlinkSync(join(checkout, 'node_modules'), join(this.#dir, 'node_modules'))
    const source = join(import.meta.dirname, 'interposer.c')
    await commandOutput('cc', ['-std=gnu23', '-O1', '-shared', '-fPIC', '-o', this.interposerLibrary, source, '-ldl'])
  }

  start(args: readonly string[], env: Record<string, string>): Child {
    return startChild(process.execPath, [this.#command, ...args], { ...this.#env, ...env })
  }

  run(args: readonly string[]): ReturnType<typeof runCommand> {
    return runCommand(process.execPath, [this.#command, ...args], { env: this.#env })
  }
}
