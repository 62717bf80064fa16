/** The options, hints and exit codes of commands that call a Kafka Connect worker. */
import { type ConnectFailure, type ConnectResponses, connectRequest } from '@ottla/client/connect-rest'
import { defaultConnectUrl } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import type { Command } from 'commander'
import { exitCodeOfStatus } from '../exit-codes.ts'
import { addPropertyOptions, type ClusterOptions, loadProperties, serviceUrl, warnIfServiceUnnamed } from './cluster.ts'
import { CONSOLE_URLS } from './properties.ts'

export interface WorkerOptions extends Omit<ClusterOptions, 'X'> {
  readonly url?: string
}

export function addWorkerOptions(command: Command): Command {
  warnIfServiceUnnamed(command, 'url', CONSOLE_URLS.connect)
  return addPropertyOptions(command).option(
    '-u, --url <url>',
    'Kafka Connect REST URL (default: console.connect.url, $OTTLA_CONNECT, then http://127.0.0.1:8083)',
  )
}

/** A copyable command line for the same worker, without the password. */
export function connectCommandLine({ url, profile, config }: WorkerOptions, words: string): string {
  const selection = `${profile === undefined ? '' : ` --profile ${profile}`}${config === undefined ? '' : ` --config ${config}`}`
  return `ottla connect ${words}${selection}${url === undefined ? '' : ` -u ${url.replace(/\/\/.*@/, '//NAME:PASSWORD@')}`}`
}

export async function workerUrl(options: WorkerOptions): Promise<string> {
  const configured = (await loadProperties(options)).get(CONSOLE_URLS.connect)
  return options.url ?? serviceUrl(options, configured, 'OTTLA_CONNECT') ?? defaultConnectUrl()
}

export async function callWorker<Kind extends keyof ConnectResponses>(
  options: WorkerOptions,
  expected: Kind,
  method: string,
  path: string,
  body?: object,
): Promise<ConnectResponses[Kind]> {
  return await connectRequest(await workerUrl(options), { expected, method, path, body }, cliErrorOf)
}

function cliErrorOf({ code, reason, url, status }: ConnectFailure): CliError {
  if (code === 'INVALID_URL') return new CliError(reason, { exitCode: 2 })
  if (code === 'UNREACHABLE') {
    const advice = 'Start `ottla dev` or `ottla connect start`, or specify a worker with -u'
    return new CliError(`cannot reach a Connect worker at ${url}: ${reason}. ${advice}`, { exitCode: 7 })
  }
  const login = `the worker requires authentication: specify its URL as ${url.replace('//', '//NAME:PASSWORD@')}`
  return new CliError(code === 'LOGIN_REQUIRED' ? login : reason, { exitCode: exitCodeOfStatus(status) })
}
