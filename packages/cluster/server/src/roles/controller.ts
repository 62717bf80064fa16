/**
 * The controller of a node. It is active while this node is the quorum leader. A broker-only node never becomes the
 * leader, so it responds to every request with NOT_CONTROLLER.
 */
import {
  BrokerFailureDetector,
  type ControllerServices,
  ControllerTerms,
  controllerOptionsOf,
  parseTopicPolicies,
  TopicPolicies,
} from '@ottla/controller'
import { type BrokerConfig, ConfigResolver, ConfigResourceType } from '@ottla/metadata'
import type { MetadataRecord } from '@ottla/protocol'
import { DamagedMetadataError, readBootstrapRecords } from '@ottla/raft'
import { nodeSettingsOf } from '../config/settings.ts'
import type { NodeContext } from '../lifecycle/context.ts'
import { controlResourcesOf, createAuthorizer } from '../security/authorizer.ts'
import { createTokenHmac } from '../security/delegation-tokens.ts'
import { createBootstrapRecords, hasOtherControllers, type Storage } from '../storage/storage.ts'
import type { NodeMetadata } from './metadata.ts'

/** A follower fetches twice a second. A safe shutdown does not count on a voter that lags by more than this. */
const MAX_VOTER_LAG_MS = 1500

export interface NodeController {
  readonly terms: ControllerTerms
  /** The services for the handlers of the controller's listener. */
  readonly services: ControllerServices
}

/** Runs a controller in every epoch in which this node leads. Throws DamagedMetadataError and DiskError. */
export async function openController(
  { options, closers }: NodeContext,
  { clusterId, logDirs }: Storage,
  { quorum, loader, log }: NodeMetadata,
): Promise<NodeController> {
  const { config, world } = options
  const logger = world.logger.child('controller')
  const bootstrap = await loadBootstrapRecords(options, log.endOffset === 0)
  const terms = new ControllerTerms({
    options: controllerOptionsOf(config, {
      clusterId,
      bootstrapRecords: bootstrap,
      cryptography: world.security?.cryptography,
      hasCaseInsensitiveDisk: logDirs.some((dir) => dir.isCaseInsensitive),
      maxBrokerPartitions: nodeSettingsOf(config).maxBrokerPartitions,
      topicPolicies: topicPoliciesOf(config),
      tokenHmac: createTokenHmac(config, world),
    }),
    clock: world.clock,
    random: world.random.fork('controller'),
    logger,
    voters: () => voterStatuses(quorum, world.clock.now()),
    onFailure: (term, error) => {
      if (quorum.term !== term) return
      logger.log('error', 'the controller failed and is resigning; its successor will reload the metadata log', {
        epoch: quorum.term.epoch,
        error,
      })
      quorum.resign(quorum.term.epoch)
    },
  })
  const failureDetector = new BrokerFailureDetector({
    nodeId: config.nodeId,
    network: world.network,
    clock: world.clock,
    logger,
    image: () => loader.image,
    activeController: () => terms.active,
  })
  if (config.isController) loader.addPublisher(failureDetector)
  const unsubscribe = quorum.subscribe({
    leaderChanged: (_leader, term) => {
      if (term === null) return
      terms.lead(term)
      failureDetector.checkAll()
    },
  })
  closers.add('controller', () => {
    unsubscribe()
    loader.removePublisher(failureDetector)
    failureDetector.close()
    terms.close()
  })
  const services: ControllerServices = {
    nodeId: config.nodeId,
    clusterId,
    authorizer: createAuthorizer(config, () => loader.image),
    hasAuthorizer: config.hasAuthorizer,
    tokenHmac: createTokenHmac(config, world),
    activeController: () => terms.active,
    quorum,
    image: () => loader.image,
    onNodeContact: (nodeId, connection) => failureDetector.onNodeContact(nodeId, connection),
    configs: resolverOf(config, loader),
  }
  return { terms, services }
}

function resolverOf(config: BrokerConfig, loader: NodeMetadata['loader']): ConfigResolver {
  const configsOf = (name: string) => loader.image.configs.of(ConfigResourceType.BROKER, name)
  return new ConfigResolver(() => ({
    dynamicBroker: configsOf(String(config.nodeId)),
    dynamicDefault: configsOf(''),
    staticBroker: config.describedProperties,
  }))
}

function topicPoliciesOf({ properties }: BrokerConfig): TopicPolicies {
  return new TopicPolicies(parseTopicPolicies(properties), controlResourcesOf(properties).topics)
}

function voterStatuses(quorum: NodeMetadata['quorum'], nowMs: number) {
  return quorum.describe().voters.map(({ nodeId, lastCaughtUpMs }) => ({
    id: nodeId,
    isCaughtUp: lastCaughtUpMs >= 0 && nowMs - lastCaughtUpMs < MAX_VOTER_LAG_MS,
  }))
}

/** Empty if the checkpoint is damaged. The defaults are no substitute, because they lack the initial users. */
async function loadBootstrapRecords(
  { config, world, hostname }: NodeContext['options'],
  isLogEmpty: boolean,
): Promise<MetadataRecord[]> {
  try {
    return (await readBootstrapRecords(world.disk, config.metadataLogDir)) ?? createBootstrapRecords()!
  } catch (error) {
    if (!(error instanceof DamagedMetadataError)) throw error
    if (isLogEmpty && !hasOtherControllers(config, hostname)) {
      const advice = 'If this node has never run, empty its directories and format them again'
      throw new DamagedMetadataError(`${error.message}. ${advice}`, { cause: error })
    }
    world.logger.log('warn', 'ignoring a damaged bootstrap checkpoint; only a new cluster requires it', {
      problem: error.message,
    })
    return []
  }
}
