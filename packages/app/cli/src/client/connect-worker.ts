/** Talks to a worker of Kafka Connect, also of Apache Kafka. */
import { responseText, webAddress } from '@ottla/base'
import { defaultConnect } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import type { Command } from 'commander'
import { exitCodeOfStatus } from '../exit-codes.ts'

export interface WorkerOptions {
  readonly url?: string
}

interface PartStatus {
  readonly state: string
  readonly worker_id: string
  readonly trace?: string
}

export interface ConnectorStatus {
  readonly name: string
  readonly type: string
  readonly connector: PartStatus
  readonly tasks: readonly (PartStatus & { readonly id: number })[]
}

export function withWorker(command: Command): Command {
  return command.option(
    '-u, --url <url>',
    'the HTTP interface of a worker (default: $OTTLA_CONNECT, then http://127.0.0.1:8083)',
  )
}

/** A command for the same worker that the user can copy. It does not show a password. */
export function hint({ url }: WorkerOptions, words: string): string {
  return `ottla connect ${words}${url === undefined ? '' : ` -u ${url.replace(/\/\/.*@/, '//NAME:PASSWORD@')}`}`
}

export async function ask(
  { url: given = defaultConnect() }: WorkerOptions,
  method: string,
  path: string,
  body?: object,
): Promise<unknown> {
  if (!URL.canParse(given))
    throw new CliError('the worker needs an address such as http://127.0.0.1:8083', { exitCode: 2 })
  const { url: address, authorization } = webAddress(given)
  const url = address.replace(/\/$/, '')
  const headers = { 'content-type': 'application/json', ...(authorization === null ? {} : { authorization }) }
  const sent = body === undefined ? {} : { body: JSON.stringify(body) }
  const response = await fetch(url + path, { method, headers, ...sent }).catch((error: unknown) => {
    const reason = ((error as Error).cause as Error | undefined)?.message ?? (error as Error).message
    throw new CliError(
      `no worker responds at ${url}: ${reason}. Start \`ottla dev\` or \`ottla connect start\`, or name yours with -u`,
      {
        exitCode: 7,
      },
    )
  })
  const text = await responseText(response)
  const answer = text === '' ? null : (JSON.parse(text) as { message?: string })
  const exitCode = exitCodeOfStatus(response.status)
  if (response.status === 401 && authorization === null) {
    throw new CliError(`the worker wants a login: write its address as ${url.replace('//', '//NAME:PASSWORD@')}`, {
      exitCode,
    })
  }
  if (!response.ok) throw new CliError(answer?.message ?? `the worker responded with ${response.status}`, { exitCode })
  return answer
}
