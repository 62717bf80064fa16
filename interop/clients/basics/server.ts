// The server of a check, and kcat as the other side.
import type { Kafka } from '@ottla/client'
import { runCommand } from '../../harness/process.ts'

export interface Server {
  readonly bootstrap: string
  readonly kafka: Kafka
}

export interface ServerCheck {
  readonly name: string
  /** The first version of Apache Kafka that has this feature. */
  readonly since?: number
  readonly run: (server: Server) => Promise<void>
}

/** Runs kcat and returns its output. */
export async function kcat(server: Server, args: readonly string[], stdin = ''): Promise<string> {
  const { code, stdout, stderr } = await runCommand('kcat', ['-b', server.bootstrap, ...args], { stdin })
  if (code !== 0) throw new Error(`kcat ${args.join(' ')}: ${stderr}`)
  return stdout
}

/** Reads one partition with kcat. */
export async function read(server: Server, topic: string, partition: number, ...more: string[]): Promise<string[]> {
  const text = await kcat(server, ['-C', '-t', topic, '-p', `${partition}`, '-o', 'beginning', '-e', '-q', ...more])
  return text.split('\n').slice(0, -1)
}
