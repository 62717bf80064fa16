/** The options, hints and exit codes of commands that call a Kafka Connect worker. */
import { type ConnectFailure, connectRequest } from '@ottla/client/connect-rest'
import { defaultConnect } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import type { Command } from 'commander'
import { exitCodeOfStatus } from '../exit-codes.ts'

export interface WorkerOptions {
  readonly url?: string
}

export function withWorker(command: Command): Command {
  return command.option(
    '-u, --url <url>',
    'the HTTP interface of a worker (default: $OTTLA_CONNECT, then http://127.0.0.1:8083)',
  )
}

/** A copyable command line for the same worker, without the password. */
export function connectCommandLine({ url }: WorkerOptions, words: string): string {
  return `ottla connect ${words}${url === undefined ? '' : ` -u ${url.replace(/\/\/.*@/, '//NAME:PASSWORD@')}`}`
}

export async function callWorker(
  { url = defaultConnect() }: WorkerOptions,
  method: string,
  path: string,
  body?: object,
): Promise<unknown> {
  return await connectRequest(url, { method, path, body }, cliErrorOf)
}

function cliErrorOf({ code, reason, url, status }: ConnectFailure): CliError {
  if (code === 'INVALID_URL') return new CliError(reason, { exitCode: 2 })
  if (code === 'UNREACHABLE') {
    const advice = 'Start `ottla dev` or `ottla connect start`, or name yours with -u'
    return new CliError(`no worker responds at ${url}: ${reason}. ${advice}`, { exitCode: 7 })
  }
  const login = `the worker requires authentication: write its address as ${url.replace('//', '//NAME:PASSWORD@')}`
  return new CliError(code === 'LOGIN_REQUIRED' ? login : reason, { exitCode: exitCodeOfStatus(status) })
}
