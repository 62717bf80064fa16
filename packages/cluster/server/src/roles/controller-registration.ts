/**
 * Registers this node's controller with the active controller (KIP-919). The registration has its addresses and
 * supported features.
 */

import { randomUuid, type Timer, type Uuid } from '@ottla/base'
import { CONTROLLER_REGISTRATIONS_SINCE } from '@ottla/metadata'
import {
  type ControllerRegistrationRequest,
  ControllerRegistrationRequestType,
  createControllerRegistrationRequest,
  createControllerRegistrationRequestFeature,
  createControllerRegistrationRequestListener,
  ErrorCode,
  errorInfo,
  supportedFeatures,
} from '@ottla/protocol'
import type { NodeContext } from '../lifecycle/context.ts'
import type { NodeListeners } from '../listeners/listeners.ts'
import type { KafkaNodeOptions } from '../node-options.ts'
import { protocolCodeOf } from '../security/listener-security.ts'
import { controllerEndpoints } from '../storage/storage.ts'
import type { NodeCluster } from './node-cluster.ts'

const RETRY_BACKOFF_MS = 1000

/**
 * Sends the registration when there is an active controller. Repeats it every second until the active controller
 * accepts it. The node does not wait for that.
 */
export function registerController(
  { options, closers }: NodeContext,
  cluster: NodeCluster,
  listeners: NodeListeners,
): void {
  const { world } = options
  const request = requestOf(options, randomUuid(world.random), listeners)
  let timer: Timer | null = null
  let closed = false
  /** Returns the reason for a failure, or null. */
  const register = async (): Promise<string | null> => {
    await cluster.caughtUp()
    // A new cluster has no metadata.version yet, and an older one has no record for the registration.
    await cluster.whenMetadataVersion(CONTROLLER_REGISTRATIONS_SINCE)
    if (closed) return null
    const { errorCode, errorMessage } = await cluster.controller.send(ControllerRegistrationRequestType, request)
    return errorCode === ErrorCode.NONE ? null : (errorMessage ?? errorInfo(errorCode).name)
  }
  const attempt = async (): Promise<void> => {
    // An error is thrown, for example, if this node cannot authenticate to the active controller.
    const error = await register().catch((reason: unknown) => reason)
    if (error === null || closed) return
    world.logger.log('warn', 'failed to register this controller; retrying', { retryMs: RETRY_BACKOFF_MS, error })
    timer = world.clock.schedule(RETRY_BACKOFF_MS, () => void attempt())
  }
  closers.add('controller registration', () => {
    closed = true
    timer?.cancel()
  })
  void attempt()
}

function requestOf(
  { config, hostname, canonicalHostname = hostname }: KafkaNodeOptions,
  incarnationId: Uuid,
  listeners: NodeListeners,
): ControllerRegistrationRequest {
  return createControllerRegistrationRequest({
    controllerId: config.nodeId,
    incarnationId,
    zkMigrationReady: false,
    listeners: controllerEndpoints(config, canonicalHostname).map(({ name, host, port }) =>
      createControllerRegistrationRequestListener({
        name,
        host,
        port: listeners.addresses.get(name)?.port ?? port,
        securityProtocol: protocolCodeOf(config, name),
      }),
    ),
    features: supportedFeatures
      .filter(({ listener }) => listener === 'controller')
      .map(({ name, min, max }) =>
        createControllerRegistrationRequestFeature({ name, minSupportedVersion: min, maxSupportedVersion: max }),
      ),
  })
}
