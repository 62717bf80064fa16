// Runs `ottla dev` on a temporary directory, or `ottla start` with a `server.properties` written for Kafka.
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { rootDir } from '../cache.ts'
import { type Child, killChild, runCommand, startChild, stopChild, until } from '../process.ts'
import { isServing } from '../wire.ts'
import { combinedProperties } from './properties.ts'
import { Served, type Target } from './target.ts'

/** The command to test. `OTTLA_INTEROP_COMMAND` replaces it; it is split at spaces. */
export const OTTLA_COMMAND: readonly string[] = process.env['OTTLA_INTEROP_COMMAND']?.split(' ') ?? [
  process.execPath,
  join(rootDir, 'packages', 'app', 'cli', 'src', 'main.ts'),
]

export function ottlaChild(args: readonly string[], cwd?: string, env: Record<string, string> = {}): Child {
  const [binary = process.execPath, ...before] = OTTLA_COMMAND
  return startChild(binary, [...before, ...args], env, cwd)
}

/** Runs `ottla ARGS` to its end, and returns its standard output. */
export async function runOttla(args: readonly string[], env: Record<string, string> = {}): Promise<string> {
  const [binary = process.execPath, ...before] = OTTLA_COMMAND
  const { code, stdout, stderr } = await runCommand(binary, [...before, ...args], { env })
  if (code !== 0) throw new Error(`ottla ${args.join(' ')} failed: ${stdout}${stderr}`)
  return stdout
}

/** Formats storage with `ottla storage format`. */
export async function formatOttla(
  properties: string,
  clusterId: string,
  quorum: readonly string[] = ['--standalone'],
): Promise<void> {
  await runOttla(['storage', 'format', '-t', clusterId, '-c', properties, ...quorum])
}

/** Starts `ottla ARGS`. Resolves when it serves clients at `bootstrap`. */
async function serve(args: readonly string[], dir: string, bootstrap: string): Promise<Target> {
  const served = new Served()
  const start = async (): Promise<void> => {
    const child = ottlaChild(args)
    served.set(child)
    await until(
      'Ottla serves',
      120_000,
      async () => {
        if (child.ended()) throw new Error(`ottla ended: ${child.output()}`)
        return (await isServing(bootstrap)) ? true : undefined
      },
      () => child.output(),
    )
  }
  await start()
  return {
    name: 'ottla',
    bootstrap,
    dir,
    restart: async () => {
      await stopChild(served.child)
      await start()
    },
    crash: async () => {
      await killChild(served.child)
      await start()
    },
    pause: () => served.signal('SIGSTOP'),
    resume: () => served.signal('SIGCONT'),
    stop: async () => {
      const ended = await stopChild(served.child)
      if (ended !== 0) throw new Error(`ottla did not stop cleanly (${ended}): ${served.output()}`)
    },
    kill: async () => {
      await killChild(served.child)
    },
    output: () => served.output(),
  }
}

/** Starts `ottla start -c PROPERTIES` on a formatted directory. */
export async function startOttla(dir: string, properties: string, bootstrap: string): Promise<Target> {
  return await serve(['start', '-c', properties], dir, bootstrap)
}

/** Starts a new `ottla dev` on a free port with a temporary directory. */
export async function freshDev(): Promise<Target> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-ottla-'))
  const port = await freePort()
  const args = ['dev', '--kafka-port', String(port), '--http-port', '0', '--data', dir, '--json']
  return await serve(args, dir, `127.0.0.1:${port}`)
}

/** Starts a new `ottla start` with the same properties as Apache Kafka. `settings` adds and replaces some. */
export async function freshStart(
  settings: Readonly<Record<string, string | number>> = {},
  clusterId = 'AAAAAAAAAAAAAAAAAAAAAQ',
): Promise<Target> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-ottla-'))
  const port = await freePort()
  const properties = join(dir, 'server.properties')
  const logs = join(dir, 'kafka')
  mkdirSync(logs)
  writeFileSync(properties, combinedProperties(port, await freePort(), logs, settings))
  await formatOttla(properties, clusterId)
  return await startOttla(dir, properties, `127.0.0.1:${port}`)
}
