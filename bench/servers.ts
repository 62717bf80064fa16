/**
 * The two servers, started like their users start them: Kafka with the options of its start script, Ottla from its
 * package.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { interopDir, jars } from '../interop/harness/cache.ts'
import { install } from '../interop/harness/install.ts'
import type { Program } from '../interop/harness/targets/local-nodes.ts'
import { freePort } from '../tools/free-port.mjs'
import { cpuSecondsOf, memoryMegabytes } from './usage.ts'

export type ServerKind = 'kafka' | 'ottla'

export interface RunningServer {
  readonly bootstrap: string
  /** The directory with its partitions. */
  readonly logDir: string
  /** The time to format the storage in ms. It is not part of the start. */
  readonly formatMs: number
  memoryMegabytes(): number
  cpuSeconds(): number
  /** The part of `cpuSeconds` that the first thread has used. In Ottla, this is the event loop. */
  mainThreadSeconds(): number
  /** Lets all threads run only on these processors, for example `0` or `0-1`. */
  pin(processors: string): void
  stop(): Promise<void>
}

const root = join(import.meta.dirname, '..')
const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
/** The options that kafka-server-start.sh and kafka-run-class.sh pass. */
export const JVM: readonly string[] = [
  '-Xmx1G',
  '-Xms1G',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
  '-Djava.awt.headless=true',
]

/** The same commands that users run. */
export function programOf(kind: ServerKind | 'kafka-4.3.1'): Program {
  if (kind !== 'ottla') {
    install([kind])
    const classPath = jars(kind === 'kafka' ? 'server-4.4.0' : 'server-4.3.1')
    const format = ['-cp', classPath, 'kafka.tools.StorageTool', 'format']
    return { name: 'Apache Kafka', command: 'java', format, start: [...JVM, '-cp', classPath, 'kafka.Kafka'] }
  }
  return ottlaProgram(ottlaCommand())
}

/** Ottla as `npm start` runs it in that checkout: the published bundle, built from the current sources. */
export async function programOfCheckout(checkout: string): Promise<Program> {
  return ottlaProgram([await commandOfCheckout(checkout)])
}

export async function commandOfCheckout(checkout: string): Promise<string> {
  const url = pathToFileURL(join(checkout, 'tools', 'command.mjs'))
  const tools = (await import(url.href)) as { currentBundle(): Promise<string> }
  return join(await tools.currentBundle(), 'command.js')
}

function ottlaProgram(args: readonly string[]): Program {
  return {
    name: 'Ottla',
    command: process.execPath,
    format: [...args, 'storage', 'format'],
    start: [...args, 'start', '-c'],
  }
}

/** Compiles a Go file into `dir` against the pinned franz-go, and returns the path of the binary. */
export function buildGoProgram(source: string, dir: string): string {
  const binary = join(dir, basename(source, '.go'))
  execFileSync('go', ['build', '-o', binary, source], { cwd: join(interopDir, 'harness', 'pinned', 'go') })
  return binary
}

const FLUSH_EACH_BATCH: Readonly<Record<ServerKind, readonly [no: string, yes: string]>> = {
  kafka: ['', 'log.flush.interval.messages=1'],
  ottla: ['ottla.durability=os', 'ottla.durability=fsync'],
}

/** A single node that is broker and controller. `more` are lines of server.properties, which replace the others. */
export async function startServer(
  kind: ServerKind | 'kafka-4.3.1',
  dir: string,
  flushEachBatch: boolean,
  more: readonly string[] = [],
  clusterId: string = CLUSTER_ID,
): Promise<RunningServer> {
  const { command, format, start } = programOf(kind)
  const flush = FLUSH_EACH_BATCH[kind === 'ottla' ? kind : 'kafka'][flushEachBatch ? 1 : 0]
  const { file, port } = await writeProperties(dir, [flush, ...more])
  const began = performance.now()
  const formatted = spawnSync(command, [...format, '-t', clusterId, '-c', file, '--standalone'], { encoding: 'utf8' })
  if (formatted.status !== 0) throw new Error(`format: ${formatted.stdout}${formatted.stderr}`)
  const formatMs = performance.now() - began
  return running(spawn(command, [...start, file], { stdio: 'ignore' }), dir, port, formatMs)
}

/** Runs a command of `ottla` with a server of either kind. */
export function manage(server: RunningServer, ...args: readonly string[]): void {
  const done = spawnSync(process.execPath, [...ottlaCommand(), ...args, '-b', server.bootstrap], { encoding: 'utf8' })
  if (done.status !== 0) throw new Error(`ottla ${args.join(' ')}: ${done.stdout}${done.stderr}`)
}

/** The command in the package that `npm run build` writes. */
export function ottlaCommand(): string[] {
  const manifest = join(root, 'dist', 'npm', 'ottla', 'package.json')
  if (!existsSync(manifest)) throw new Error('there is no package to measure: run `npm run build` first')
  const { bin } = JSON.parse(readFileSync(manifest, 'utf8')) as { bin: string | Record<string, string> }
  return [join(manifest, '..', typeof bin === 'string' ? bin : bin['ottla']!)]
}

async function writeProperties(dir: string, more: readonly string[]): Promise<{ file: string; port: number }> {
  mkdirSync(join(dir, 'kafka'), { recursive: true })
  const [port, controllerPort] = [await freePort(), await freePort()]
  const file = join(dir, 'server.properties')
  const lines = [
    'process.roles=broker,controller',
    'node.id=1',
    `controller.quorum.bootstrap.servers=127.0.0.1:${controllerPort}`,
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    'controller.listener.names=CONTROLLER',
    'inter.broker.listener.name=PLAINTEXT',
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    `log.dirs=${join(dir, 'kafka')}`,
    'offsets.topic.replication.factor=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
    ...more,
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  return { file, port }
}

export function running(child: ChildProcess, dir: string, port: number, formatMs: number): RunningServer {
  const ended = new Promise<void>((resolve) => child.on('exit', () => resolve()))
  const seconds = (file: string): number => cpuSecondsOf(readFileSync(`/proc/${child.pid}/${file}`, 'utf8'))
  return {
    bootstrap: `127.0.0.1:${port}`,
    logDir: join(dir, 'kafka'),
    formatMs,
    memoryMegabytes: () => memoryMegabytes(child.pid!),
    cpuSeconds: () => seconds('stat'),
    mainThreadSeconds: () => seconds(`task/${child.pid}/stat`),
    pin: (processors) =>
      void execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', processors, `${child.pid}`]),
    stop: async () => {
      child.kill('SIGTERM')
      const timer = setTimeout(() => {
        console.warn(`warning: ${child.spawnfile} did not end within 30 s after SIGTERM, so it is killed`)
        child.kill('SIGKILL')
      }, 30_000)
      await ended
      clearTimeout(timer)
    },
  }
}

/** Touches memory in a separate process. Memory that the host has taken back takes seconds per GiB at its next use. */
export function touchMemory(): void {
  spawnSync(process.execPath, ['-e', 'for (let i = 0; i < 4; i++) Buffer.alloc(1 << 30, 1)'], { stdio: 'ignore' })
}

/** Waits until the server accepts connections. A client that starts too early would try again only a second later. */
export async function untilAccepting(bootstrap: string): Promise<void> {
  const [host, port] = bootstrap.split(':')
  for (;;) {
    const accepted = await new Promise<boolean>((resolve) => {
      const socket = connect({ host: host!, port: Number(port) })
      socket.on('connect', () => resolve(true)).on('error', () => resolve(false))
      socket.on('connect', () => socket.destroy())
    })
    if (accepted) return
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
}
