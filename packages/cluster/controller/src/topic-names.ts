import { ErrorCode } from '@ottla/protocol'
import { ControllerError } from './controller-error.ts'

/**
 * File systems allow names of 255 characters. The directory of a partition also needs room for the partition's number.
 */
const MAX_NAME_LENGTH = 249

/** Throws ControllerError: INVALID_TOPIC_EXCEPTION. */
export function validateTopicName(name: string): void {
  const refuse = (message: string): never => {
    throw new ControllerError(ErrorCode.INVALID_TOPIC_EXCEPTION, message)
  }
  if (name === '') refuse('Topic name is invalid: the empty string is not allowed')
  if (name === '.' || name === '..') refuse(`Topic name is invalid: '${name}' is not allowed`)
  if (name.length > MAX_NAME_LENGTH) {
    refuse(`Topic name is invalid: the length of '${name}' is longer than the max allowed length ${MAX_NAME_LENGTH}`)
  }
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) {
    refuse(
      `Topic name is invalid: '${name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`,
    )
  }
}

/** The name in metrics, in which `.` becomes `_`. The metrics of two topics with the same name here would be mixed. */
export function collisionName(name: string): string {
  return name.replaceAll('.', '_')
}
