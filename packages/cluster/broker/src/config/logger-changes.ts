/** Changes this broker's log levels (BROKER_LOGGER resources). Changes do not survive a restart. */
import { LogLevels } from '@ottla/base'
import { ConfigOperation } from '@ottla/controller'
import { ErrorCode } from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { brokerIdError, invalidRequest, type Refusal } from './config-changes.ts'

interface LogLevelChange {
  readonly name: string
  readonly configOperation: number
  readonly value: string | null
}

/** Applies the changes atomically. Returns the error, or null. */
export function changeLogLevels(
  broker: Broker,
  brokerName: string,
  changes: readonly LogLevelChange[],
  validateOnly: boolean,
): Refusal | null {
  const { levels } = broker.logger
  const idError = brokerIdError(broker, brokerName)
  if (idError !== null) return invalidRequest(idError)
  if (levels === undefined) return invalidRequest('The log levels of this broker cannot be changed dynamically.')
  for (const change of changes) {
    const refusal = validateChange(levels, change)
    if (refusal !== null) return refusal
  }
  if (!validateOnly) {
    for (const { name, configOperation, value } of changes) {
      levels.set(name, configOperation === ConfigOperation.DELETE ? null : value)
    }
  }
  return null
}

function validateChange(levels: LogLevels, { name, configOperation, value }: LogLevelChange): Refusal | null {
  if (configOperation !== ConfigOperation.SET && configOperation !== ConfigOperation.DELETE) {
    return invalidRequest('A log level can only be set or deleted.')
  }
  const errorCode = ErrorCode.INVALID_CONFIG
  if (!levels.has(name)) return { errorCode, errorMessage: `Logger ${name} does not exist!` }
  if (configOperation === ConfigOperation.DELETE) {
    return name === 'root' ? invalidRequest('The level of the root logger can only be set.') : null
  }
  if (LogLevels.isLevel(value!)) return null
  return { errorCode, errorMessage: `${value} is not a log level. Use TRACE, DEBUG, INFO, WARN, ERROR or FATAL.` }
}
