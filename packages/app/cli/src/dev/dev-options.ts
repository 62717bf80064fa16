import { mkdir, stat, writeFile } from 'node:fs/promises'
import { relative } from 'node:path'
import { DEV_AUDIT_TOPIC } from '@ottla/base/system-topics'
import { CliError } from '@ottla/host/process'
import type { TopicSpec } from '@ottla/server'

export interface DevOptions {
  readonly brokers: number
  readonly kafkaPort: number
  readonly httpPort: number
  readonly registryPort?: number
  readonly gatewayPort?: number
  readonly sqlPort?: number
  readonly connectPort?: number
  /** CORS origins allowed to use the gateway. */
  readonly allowOrigin?: readonly string[]
  /** Files or packages with custom connectors. */
  readonly connector: readonly string[]
  /** False after --no-connectors. */
  readonly connectors: boolean
  /** False after --no-project. */
  readonly project?: string | false
  readonly data?: string
  readonly memory?: boolean
  readonly topic: readonly string[]
  readonly durability: string
  readonly audit?: boolean
  readonly json?: boolean
}

/** The broker configs that the options imply. */
export function configOf({ durability, audit }: DevOptions): Record<string, string> {
  return {
    'ottla.durability': durability,
    'ottla.console.search.bytes.per.second': 'unlimited',
    ...(audit === true && { 'ottla.audit.topic': DEV_AUDIT_TOPIC, 'ottla.audit.interval.ms': '2000' }),
  }
}

export const DEFAULT_DIR = '.ottla'

/** An alternative to suggest when `port` is in use. */
export function suggestOtherPort(port: number): number {
  return port < 50_000 ? port + 10_000 : port - 10_000
}

/** The shortest form of a path, for display. */
export function displayPath(path: string): string {
  const short = relative(process.cwd(), path)
  return short === '' ? '.' : short.startsWith('..') ? path : short
}

/** `name` or `name:partitions`. */
export function parseTopicSpec(text: string): TopicSpec {
  const match = /^([^:]+)(?::(\d{1,9}))?$/.exec(text)
  if (match === null) throw new CliError(`--topic ${text}: expected name:partitions, for example orders:6`)
  return { name: match[1]!, ...(match[2] === undefined ? {} : { partitions: Number(match[2]) }) }
}

/** The default directory is often inside a git repository, and must not be committed there. */
export async function writeGitignore(dir: string): Promise<void> {
  const file = `${dir}/.gitignore`
  const exists = await stat(file).then(
    () => true,
    () => false,
  )
  if (exists) return
  await mkdir(dir, { recursive: true, mode: 0o700 })
  await writeFile(file, '*\n')
}
