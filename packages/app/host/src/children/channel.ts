import { type BirpcReturn, createBirpc } from 'birpc'
import { CliError, errorText } from '../process/cli-error.ts'

/** A child process, or `process` in the child. */
interface Endpoint {
  send?(message: object, handle: undefined, options: undefined, callback: (error: Error | null) => void): unknown
  on(event: 'message' | 'disconnect', listener: (message: unknown) => void): unknown
}

export type Remote<Functions extends object> = BirpcReturn<Functions, object>

/**
 * Typed RPC over Node's IPC channel: serves `local`, and returns the functions of the other process. Their errors
 * arrive as CliError, and pending calls reject when that process ends.
 */
export function openChannel<Functions extends object>(endpoint: Endpoint, local: object): Remote<Functions> {
  const close = (): void => remote.$close(new CliError('the child process has exited'))
  const remote: Remote<Functions> = createBirpc<Functions, object>(local, {
    post: (message: object) => endpoint.send!(message, undefined, undefined, (error) => error !== null && close()),
    on: (listener) => void endpoint.on('message', listener),
    // birpc sends an error as `e`. Structured cloning would lose its class and its exit code.
    serialize: ({ e, ...message }: { e?: Partial<CliError> }) => ({
      ...message,
      e: e && { message: errorText(e), exitCode: e.exitCode },
    }),
    deserialize: ({ e, ...message }: { e?: CliError }) => ({ ...message, e: e && new CliError(e.message, e) }),
    // A result that cannot be cloned must fail the remote call, instead of ending this process.
    onGeneralError: (_error, servedFunction) => servedFunction !== undefined,
    // Heartbeats detect a child that hangs.
    timeout: -1,
  })
  endpoint.on('disconnect', close)
  return remote
}
