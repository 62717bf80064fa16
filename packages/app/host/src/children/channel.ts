/** Calls functions in the process at the other end of Node's IPC channel. Arguments and results are cloned. */
import { CliError, errorText } from '../process/cli-error.ts'

type Message =
  | { readonly id: number; readonly name: string; readonly args: readonly unknown[] }
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly error: string; readonly exitCode: number }

/** A child process, or `process` in the child. */
interface End {
  send?(message: object, handle: undefined, options: undefined, callback: (error: Error | null) => void): unknown
  on(event: 'message', listener: (message: Message) => void): unknown
  on(event: 'disconnect', listener: () => void): unknown
}

/**
 * Serves `own` to the other process, and returns a function that calls one of the other process. Its errors arrive as
 * CliError. A call also rejects if the other process ends.
 */
export function openChannel(end: End, own: object): (name: string, ...args: unknown[]) => Promise<unknown> {
  const waiting = new Map<number, PromiseWithResolvers<unknown>>()
  const gone = (): Error => new CliError('the process has ended')
  let lastId = 0
  const send = (message: Message, failed?: () => void): void => {
    end.send!(message, undefined, undefined, (error) => error !== null && failed?.())
  }
  const respond = async (id: number, name: string, args: readonly unknown[]): Promise<void> => {
    try {
      const result = await (own as Record<string, (...given: unknown[]) => unknown>)[name]!(...args)
      send({ id, result })
    } catch (error) {
      send({ id, error: errorText(error), exitCode: error instanceof CliError ? error.exitCode : 1 })
    }
  }
  end.on('message', (message) => {
    if ('name' in message) return void respond(message.id, message.name, message.args)
    const call = waiting.get(message.id)
    if ('error' in message) call?.reject(new CliError(message.error, { exitCode: message.exitCode }))
    else call?.resolve(message.result)
  })
  end.on('disconnect', () => {
    for (const call of waiting.values()) call.reject(gone())
  })
  return async (name, ...args) => {
    const [id, call] = [++lastId, Promise.withResolvers<unknown>()]
    waiting.set(id, call)
    send({ id, name, args }, () => call.reject(gone()))
    return await call.promise.finally(() => waiting.delete(id))
  }
}
