/**
 * Checks IncrementalAlterConfigs and AlterConfigs before the controller gets them, and combines both results. Only the
 * broker itself can check its own configs, because only it knows its listeners and files.
 */

import { ConfigOperation } from '@ottla/controller'
import {
  alterList,
  brokerConfigOf,
  ConfigError,
  ConfigResolver,
  ConfigResourceType,
  effectiveBrokerConfigs,
  noEffectReason,
  validateDynamicBrokerConfigs,
  validateDynamicSecurityConfigs,
} from '@ottla/metadata'
import { ErrorCode, errorInfo } from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { checkDynamicChange, checkDynamicListeners } from './dynamic-config-checks.ts'

export interface ConfigResourceKey {
  readonly resourceType: number
  readonly resourceName: string
}

export interface ChangeResult extends ConfigResourceKey {
  readonly errorCode: number
  readonly errorMessage: string | null
}

export interface Refusal {
  readonly errorCode: number
  readonly errorMessage: string
}

export function invalidRequest(errorMessage: string): Refusal {
  return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
}

/** Converts an error code from `authorizeConfigResources`. Returns null for NONE. */
export function authorizationRefusal(errorCode: number): Refusal | null {
  return errorCode === ErrorCode.NONE ? null : { errorCode, errorMessage: errorInfo(errorCode).text }
}

/** The error message if the name is not the id of this broker. null if it is. */
export function brokerIdError(broker: Broker, name: string): string | null {
  if (!/^[+-]?\d+$/.test(name)) return `Node id must be an integer, but it is: ${name}`
  return Number(name) === broker.id ? null : `Unexpected broker id, expected ${broker.id}, but received ${name}`
}

/**
 * Forwards the resources that `validate` accepts to the controller, and returns all results in request order. Every
 * occurrence of a duplicate resource is rejected.
 */
export async function changeResources<R extends ConfigResourceKey>(
  resources: readonly R[],
  validate: (resource: R) => Refusal | null,
  send: (accepted: R[]) => Promise<readonly ChangeResult[]>,
): Promise<ChangeResult[]> {
  const count = new Map<string, number>()
  for (const resource of resources) count.set(keyOf(resource), (count.get(keyOf(resource)) ?? 0) + 1)
  const refusals = resources.map((resource) =>
    count.get(keyOf(resource))! > 1 ? invalidRequest('Each resource must appear at most once.') : validate(resource),
  )
  const accepted = resources.filter((_, index) => refusals[index] === null)
  const responses = accepted.length === 0 ? [] : await send(accepted)
  const byKey = new Map(responses.map((response) => [keyOf(response), response]))
  return resources.map((resource, index): ChangeResult => {
    const { resourceType, resourceName } = resource
    const refusal = refusals[index]
    if (refusal !== null && refusal !== undefined) return { resourceType, resourceName, ...refusal }
    return (
      byKey.get(keyOf(resource)) ?? {
        resourceType,
        resourceName,
        errorCode: ErrorCode.UNKNOWN_SERVER_ERROR,
        errorMessage: 'No response from controller',
      }
    )
  })
}

/** Checks all configs that a broker would have after the change. The empty name means all brokers. */
export function validateBrokerConfigs(
  broker: Broker,
  name: string,
  after: ReadonlyMap<string, string>,
): Refusal | null {
  const idError = name === '' ? null : brokerIdError(broker, name)
  if (idError !== null) return invalidRequest(idError)
  try {
    validateDynamicBrokerConfigs(after, name !== '')
    const changed = name === '' ? { dynamicDefault: after } : { dynamicBroker: after }
    const layers = { ...broker.metadata.configLayers(), ...changed }
    checkDynamicChange(broker.metadata.configs, new ConfigResolver(() => layers), broker.config)
    checkDynamicListeners(broker.metadata.configs, layers)
    validateDynamicSecurityConfigs(broker.metadata.image.configs.of(ConfigResourceType.BROKER, name), after)
    if (name !== '') broker.checkSecurityConfigs(after)
    warnOfNoEffect(broker, name, after)
    return null
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return invalidRequest(error.message)
  }
}

function warnOfNoEffect(broker: Broker, name: string, after: ReadonlyMap<string, string>): void {
  const before = broker.metadata.newest.configs.of(ConfigResourceType.BROKER, name)
  for (const [config, value] of after) {
    const reason = noEffectReason(config)
    if (reason === null || before.get(config) === value) continue
    broker.logger.log('warn', 'a client set a broker config that has no effect', { config, reason })
  }
}

/** The configs of a broker after the change. Operations that the controller will reject are ignored here. */
export function changedBrokerConfigs(
  broker: Broker,
  name: string,
  changes: readonly { readonly name: string; readonly configOperation: number; readonly value: string | null }[],
): Map<string, string> {
  const stored = broker.metadata.image.configs.of(ConfigResourceType.BROKER, name)
  const after = new Map(effectiveBrokerConfigs(stored, name !== ''))
  for (const { name: key, configOperation, value } of changes) {
    if (configOperation === ConfigOperation.DELETE) after.delete(key)
    if (value === null) continue
    if (configOperation === ConfigOperation.SET) after.set(key, value)
    const definition = brokerConfigOf(key)
    if (definition?.type !== 'list') continue
    const current = after.get(key) ?? definition.defaultValue ?? ''
    if (configOperation === ConfigOperation.APPEND) after.set(key, alterList(current, 'append', value))
    if (configOperation === ConfigOperation.SUBTRACT) after.set(key, alterList(current, 'subtract', value))
  }
  return after
}

function keyOf({ resourceType, resourceName }: ConfigResourceKey): string {
  return `${resourceType}:${resourceName}`
}
