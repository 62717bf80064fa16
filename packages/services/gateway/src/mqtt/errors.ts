/** Why the gateway refuses a packet or ends a connection. */
import { gatewayError } from '../errors.ts'

/** The reason codes of MQTT 5 that the gateway sends. */
export const ReasonCode = {
  noSubscription: 0x11,
  malformed: 0x81,
  protocolError: 0x82,
  notPossible: 0x83,
  badClientId: 0x85,
  badLogin: 0x86,
  notAuthorized: 0x87,
  busy: 0x89,
  stopping: 0x8b,
  badAuthenticationMethod: 0x8c,
  keepAlive: 0x8d,
  takenOver: 0x8e,
  badTopic: 0x90,
  badAlias: 0x94,
  tooLarge: 0x95,
  badPayload: 0x99,
  badQos: 0x9b,
} as const

export class MqttError extends Error {
  override name = 'MqttError'
  readonly reason: number

  constructor(reason: number, message: string) {
    super(message)
    this.reason = reason
  }

  /** The MQTT 3.1.1 CONNACK return code. */
  get returnCode(): number {
    return RETURN_CODES[this.reason] ?? 5
  }
}

const RETURN_CODES: Readonly<Record<number, number>> = {
  [ReasonCode.badClientId]: 2,
  [ReasonCode.busy]: 3,
  [ReasonCode.stopping]: 3,
  [ReasonCode.badLogin]: 4,
}

const REASON_BY_HTTP_STATUS: Readonly<Record<number, number>> = {
  401: ReasonCode.notAuthorized,
  403: ReasonCode.notAuthorized,
  404: ReasonCode.badTopic,
  413: ReasonCode.notPossible,
  422: ReasonCode.badPayload,
}

/** Errors not caused by the message map to `busy`, so that the device retries. */
export function toMqttError(error: unknown): MqttError {
  if (error instanceof MqttError) return error
  const { status, message } = gatewayError(error)
  return new MqttError(REASON_BY_HTTP_STATUS[status] ?? ReasonCode.busy, message)
}
