/** Startup checks for tiered storage, which run before `@ottla/tiering` is loaded. */

import { type ObjectStore, ObjectStoreError, settledWithin } from '@ottla/base'
import { REMOTE_LOG_METADATA_TOPIC } from '@ottla/base/system-topics'
import { ConfigError, ConfigResourceType, isFlagSet, type MetadataImage } from '@ottla/metadata'
import type { RemoteStorage } from '../config/remote-storage.ts'
import type { NodeWorld } from '../node-options.ts'

/** How long startup waits for the object store. */
const CHECK_TIMEOUT_MS = 5000

const ENABLE_CONFIG = 'remote.storage.enable'

export function isTiered({ configs }: MetadataImage, topic: string): boolean {
  return isFlagSet(configs.of(ConfigResourceType.TOPIC, topic), ENABLE_CONFIG)
}

/** Also true if tiering may have been disabled while the broker was down, so that the log still looks tiered. */
export function wasTiered(image: MetadataImage, topic: string): boolean {
  const configs = image.configs.of(ConfigResourceType.TOPIC, topic)
  return isFlagSet(configs, ENABLE_CONFIG) || isFlagSet(configs, 'remote.log.delete.on.disable')
}

/** True if the cluster has a tiered topic, or has had one. */
export function hasRemoteSegments(image: MetadataImage): boolean {
  if (image.topics.topic(REMOTE_LOG_METADATA_TOPIC) !== undefined) return true
  return [...image.configs.resources.values()].some(({ data }) => isFlagSet(data, ENABLE_CONFIG))
}

export async function openStore(world: NodeWorld, { url, options }: RemoteStorage): Promise<ObjectStore> {
  if (url === null) return await world.objectStore!()
  return await (await import('@ottla/object-store')).openObjectStore(url, options)
}

/**
 * Writes, reads and deletes an object. Throws ConfigError if the settings are wrong. If the cluster uses the store
 * already, the log gets the error instead: a broker whose credentials have expired must still serve its local records.
 */
export async function checkStore(world: NodeWorld, remote: RemoteStorage, isInUse: boolean): Promise<void> {
  if (remote.url === null) return
  const problemOf = (error: unknown): string =>
    `failed to open the object store for tiered storage: ${(error as Error).message}`
  const store = await openStore(world, remote).catch((error: unknown) => {
    throw new ConfigError(problemOf(error))
  })
  const { checkObjectStore } = await import('@ottla/object-store')
  let refusal: string | null = null
  let isWaiting = !isInUse
  const check = checkObjectStore(store, { write: true, keyPrefix: remote.settings.keyPrefix }).catch(
    (error: unknown) => {
      if (isWaiting && !(error instanceof ObjectStoreError && error.retriable)) refusal = problemOf(error)
      else world.logger.log('error', problemOf(error))
    },
  )
  void check.then(() => store.close())
  if (isWaiting) await settledWithin(world.clock, CHECK_TIMEOUT_MS, check)
  isWaiting = false
  if (refusal !== null) throw new ConfigError(refusal)
}
