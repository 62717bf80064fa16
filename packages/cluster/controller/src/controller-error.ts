import { OperationError } from '@ottla/state-machine'

/** Fails a request, or one item of it, with an error code and message for the client. */
export class ControllerError extends OperationError {
  override name = 'ControllerError'
}
