import type { AnyHandler, BaseCall } from '@ottla/dispatch'
import type { ControllerCall, ControllerServices } from '../handler.ts'

/** Wraps the handler of a node's own request, to associate the connection with that node. */
export function withNodeIdentity<Q>(
  untypedHandler: AnyHandler<ControllerServices>,
  senderOf: (request: Q) => number,
): AnyHandler<ControllerServices> {
  const entry = untypedHandler as unknown as { handle(request: Q, call: ControllerCall): object | Promise<object> }
  const handle = (request: Q, call: ControllerCall) => {
    // The broker of this process has no connection.
    const { connection } = call as Partial<BaseCall>
    if (connection !== undefined) call.onNodeContact(senderOf(request), connection)
    return entry.handle(request, call)
  }
  return { ...untypedHandler, handle } as unknown as AnyHandler<ControllerServices>
}
