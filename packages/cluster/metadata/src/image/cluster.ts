import type { Uuid } from '@ottla/base'
import type {
  BrokerRegistrationChangeRecord,
  FenceBrokerRecord,
  RegisterBrokerRecord,
  RegisterControllerRecord,
  UnfenceBrokerRecord,
  UnknownTag,
  UnregisterBrokerRecord,
  UnregisterControllerRecord,
} from '@ottla/protocol'
import {
  createRegisterBrokerRecord,
  createRegisterControllerRecord,
  DIRECTORY_GENERATION_TAG,
  decodeMachine,
  decodeOffsetTag,
  encodeOffsetTag,
  type Machine,
  machineTags,
} from '@ottla/protocol'
import { type ImageWriter, sortedById } from './writer.ts'

/** The address of a node for one listener. */
export interface Endpoint {
  readonly name: string
  readonly host: string
  readonly port: number
  /** 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number
}

export interface VersionRange {
  readonly min: number
  readonly max: number
}

export interface BrokerRegistration {
  readonly id: number
  /** The offset of the registration's record. A newer registration has a larger epoch. */
  readonly epoch: number
  readonly incarnationId: Uuid
  readonly listeners: ReadonlyMap<string, Endpoint>
  readonly supportedFeatures: ReadonlyMap<string, VersionRange>
  readonly rack: string | null
  /** Missing if the broker declared none, or registered with a controller that does not know machines. */
  readonly machine?: Machine
  readonly fenced: boolean
  readonly inControlledShutdown: boolean
  readonly isMigratingZkBroker: boolean
  readonly directories: readonly Uuid[]
  /** Directories that get no new replicas. null if the metadata version has no such field (before 4.3). */
  readonly cordonedDirectories: readonly Uuid[] | null
  /** See `DIRECTORY_GENERATION_TAG`. 0 if unknown. */
  readonly directoryGeneration: number
}

export interface ControllerRegistration {
  readonly id: number
  readonly incarnationId: Uuid
  readonly zkMigrationReady: boolean
  readonly listeners: ReadonlyMap<string, Endpoint>
  readonly supportedFeatures: ReadonlyMap<string, VersionRange>
}

/** The registered nodes. Both maps are sorted by id. */
export class ClusterImage {
  static readonly EMPTY: ClusterImage = new ClusterImage(new Map(), new Map())
  readonly brokers: ReadonlyMap<number, BrokerRegistration>
  readonly controllers: ReadonlyMap<number, ControllerRegistration>

  constructor(
    brokers: ReadonlyMap<number, BrokerRegistration>,
    controllers: ReadonlyMap<number, ControllerRegistration>,
  ) {
    this.brokers = brokers
    this.controllers = controllers
  }

  broker(id: number): BrokerRegistration | undefined {
    return this.brokers.get(id)
  }

  /** Brokers that are registered and not fenced. Metadata responses list these. */
  aliveBrokers(): BrokerRegistration[] {
    return [...this.brokers.values()].filter((broker) => !broker.fenced)
  }

  isAlive(id: number): boolean {
    return this.brokers.get(id)?.fenced === false
  }

  /** The epoch of a registered broker, or -1. */
  brokerEpoch(id: number): number {
    return this.brokers.get(id)?.epoch ?? -1
  }
}

/** 3.7-IV2: registrations have directories. */
const DIRECTORIES_SINCE = 17
/** 4.3-IV0: registrations have cordoned directories. */
export const CORDONED_DIRECTORIES_SINCE = 30
/** 3.7-IV0: controllers register (KIP-919). */
export const CONTROLLER_REGISTRATIONS_SINCE = 15

export function brokerRegistrationOf(record: RegisterBrokerRecord): BrokerRegistration {
  return {
    id: record.brokerId,
    epoch: record.brokerEpoch,
    incarnationId: record.incarnationId,
    listeners: new Map(record.endPoints.map((endpoint) => [endpoint.name, endpointOf(endpoint)])),
    supportedFeatures: new Map(record.features.map(rangeOf)),
    rack: record.rack,
    ...decodeMachine(record.unknownTags),
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    isMigratingZkBroker: record.isMigratingZkBroker,
    directories: record.logDirs,
    cordonedDirectories: record.cordonedLogDirs,
    directoryGeneration: decodeOffsetTag(record.unknownTags, DIRECTORY_GENERATION_TAG) ?? 0,
  }
}

export function directoryGenerationTags(generation: number): UnknownTag[] | null {
  return generation > 0 ? [encodeOffsetTag(DIRECTORY_GENERATION_TAG, generation)] : null
}

/** Applies a change to a registration. 1 sets a flag and -1 clears it. 0 and missing lists change nothing. */
export function changedBrokerRegistration(
  before: BrokerRegistration,
  record: BrokerRegistrationChangeRecord,
): BrokerRegistration {
  const fenced = record.fenced === 0 ? before.fenced : record.fenced > 0
  const shutdown = record.inControlledShutdown
  return {
    ...before,
    fenced,
    inControlledShutdown: shutdown === 0 ? before.inControlledShutdown : shutdown > 0,
    directories: record.logDirs.length === 0 ? before.directories : record.logDirs,
    cordonedDirectories: record.cordonedLogDirs ?? before.cordonedDirectories,
    directoryGeneration: decodeOffsetTag(record.unknownTags, DIRECTORY_GENERATION_TAG) ?? before.directoryGeneration,
  }
}

export function controllerRegistrationOf(record: RegisterControllerRecord): ControllerRegistration {
  return {
    id: record.controllerId,
    incarnationId: record.incarnationId,
    zkMigrationReady: record.zkMigrationReady,
    listeners: new Map(record.endPoints.map((endpoint) => [endpoint.name, endpointOf(endpoint)])),
    supportedFeatures: new Map(record.features.map(rangeOf)),
  }
}

/** Converts a registration to a record, at the record version for the metadata version. */
export function registerBrokerRecordOf(broker: BrokerRegistration, metadataVersion: number): RegisterBrokerRecord {
  const tags = [...(directoryGenerationTags(broker.directoryGeneration) ?? []), ...machineTags(broker.machine)]
  return createRegisterBrokerRecord({
    brokerId: broker.id,
    isMigratingZkBroker: broker.isMigratingZkBroker,
    incarnationId: broker.incarnationId,
    brokerEpoch: broker.epoch,
    endPoints: [...broker.listeners.values()].map((endpoint) => ({ ...endpoint, unknownTags: null })),
    features: featuresOf(broker.supportedFeatures),
    rack: broker.rack,
    fenced: broker.fenced,
    inControlledShutdown: broker.inControlledShutdown,
    logDirs: metadataVersion >= DIRECTORIES_SINCE ? [...broker.directories] : [],
    cordonedLogDirs:
      metadataVersion >= CORDONED_DIRECTORIES_SINCE && broker.cordonedDirectories !== null
        ? [...broker.cordonedDirectories]
        : null,
    unknownTags: tags.length === 0 ? null : tags,
  })
}

export function registerControllerRecordOf(controller: ControllerRegistration): RegisterControllerRecord {
  return createRegisterControllerRecord({
    controllerId: controller.id,
    incarnationId: controller.incarnationId,
    zkMigrationReady: controller.zkMigrationReady,
    endPoints: [...controller.listeners.values()].map((endpoint) => ({ ...endpoint, unknownTags: null })),
    features: featuresOf(controller.supportedFeatures),
  })
}

function endpointOf(endpoint: Endpoint): Endpoint {
  const { name, host, port, securityProtocol } = endpoint
  return { name, host, port, securityProtocol }
}

function rangeOf(feature: {
  readonly name: string
  readonly minSupportedVersion: number
  readonly maxSupportedVersion: number
}): [string, VersionRange] {
  return [feature.name, { min: feature.minSupportedVersion, max: feature.maxSupportedVersion }]
}

function featuresOf(
  ranges: ReadonlyMap<string, VersionRange>,
): { name: string; minSupportedVersion: number; maxSupportedVersion: number; unknownTags: null }[] {
  return [...ranges].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
    unknownTags: null,
  }))
}

export function writeCluster(image: ClusterImage, writer: ImageWriter): void {
  const { metadataVersion } = writer
  for (const broker of image.brokers.values()) {
    writer.write('RegisterBrokerRecord', registerBrokerRecordOf(broker, metadataVersion))
  }
  if (!writer.supports('RegisterControllerRecord')) return
  for (const controller of image.controllers.values()) {
    writer.write('RegisterControllerRecord', registerControllerRecordOf(controller))
  }
}

/** The changed registrations. null means that the node was unregistered. */
export class ClusterDelta {
  readonly image: ClusterImage
  readonly changedBrokers: Map<number, BrokerRegistration | null> = new Map()
  readonly changedControllers: Map<number, ControllerRegistration | null> = new Map()

  constructor(image: ClusterImage) {
    this.image = image
  }

  /** The broker after the delta, or null. */
  broker(id: number): BrokerRegistration | null {
    const changed = this.changedBrokers.get(id)
    return changed === undefined ? (this.image.broker(id) ?? null) : changed
  }

  registerBroker(record: RegisterBrokerRecord): void {
    this.changedBrokers.set(record.brokerId, brokerRegistrationOf(record))
  }

  unregisterBroker(record: UnregisterBrokerRecord): void {
    this.changedBrokers.set(record.brokerId, null)
  }

  fenceBroker(record: FenceBrokerRecord): void {
    this.changedBrokers.set(record.id, { ...this.#requireBroker(record.id, record.epoch), fenced: true })
  }

  unfenceBroker(record: UnfenceBrokerRecord): void {
    this.changedBrokers.set(record.id, { ...this.#requireBroker(record.id, record.epoch), fenced: false })
  }

  changeBroker(record: BrokerRegistrationChangeRecord): void {
    const before = this.#requireBroker(record.brokerId, record.brokerEpoch)
    this.changedBrokers.set(record.brokerId, changedBrokerRegistration(before, record))
  }

  registerController(record: RegisterControllerRecord): void {
    this.changedControllers.set(record.controllerId, controllerRegistrationOf(record))
  }

  unregisterController(record: UnregisterControllerRecord): void {
    this.changedControllers.set(record.controllerId, null)
  }

  /** Call this after all records of a snapshot: nodes without a record are removed. */
  finishSnapshot(): void {
    for (const id of this.image.brokers.keys()) {
      if (!this.changedBrokers.has(id)) this.changedBrokers.set(id, null)
    }
    for (const id of this.image.controllers.keys()) {
      if (!this.changedControllers.has(id)) this.changedControllers.set(id, null)
    }
  }

  apply(): ClusterImage {
    return new ClusterImage(
      sortedById(this.image.brokers, this.changedBrokers),
      sortedById(this.image.controllers, this.changedControllers),
    )
  }

  #requireBroker(id: number, epoch: number): BrokerRegistration {
    const broker = this.broker(id)
    if (broker === null) throw new Error(`a metadata record changes broker ${id}, which is not registered`)
    if (broker.epoch !== epoch) {
      throw new Error(`broker epoch mismatch: broker ${id} is registered with epoch ${broker.epoch}, not ${epoch}`)
    }
    return broker
  }
}
