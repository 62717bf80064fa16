import { OperationError } from '@ottla/state-machine'

/** The controller refuses a request or a part of it. The client gets the error code and the message. */
export class ControllerError extends OperationError {
  override name = 'ControllerError'
}
