/** Runs the mirrors of a broker. It is loaded when the cluster has its first mirror. */
import { type Clock, formatAddress, type Logger, parseProperties, silentLogger } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { kafkaOptionsOf, type LoginContext, matchesBrokers } from '@ottla/client/internal'
import { NodeNetwork, nodeCryptography } from '@ottla/io-node'
import { readConfigFile, redactResolvedValues, resolveUntrustedReferences } from '@ottla/io-node/config-providers'
import type { BrokerConfig } from '@ottla/metadata'
import { BrokerMirrors } from '@ottla/mirror'
import type { MirrorLink } from '@ottla/protocol'
import { MIRROR_TRUSTED_FILES_KEY } from '../config/settings.ts'
import type { NodeContext } from '../lifecycle/context.ts'
import { authorizerSettings } from '../security/authorizer.ts'

/** The timeout after which a cluster is reported as unreachable. */
const CALL_TIMEOUT_MS = 10_000

export function startMirrors({ options, toBrokers }: NodeContext, broker: Broker): { update(): void; close(): void } {
  const { network } = options.world
  const clock = withoutClockSync(options.world.clock)
  const logger: Logger = options.world.logger.child('mirror')
  const random = options.world.random.fork('mirror')
  // These clients' errors are reported in the mirror status.
  const world = { clock, random, network, cryptography: nodeCryptography, logger: silentLogger }
  const common = { clientId: `ottla-mirror-${broker.id}`, callTimeoutMs: CALL_TIMEOUT_MS, missingTopicTimeoutMs: 1000 }
  const { authenticate } = toBrokers!
  const local = new Kafka({
    ...common,
    ...(authenticate === undefined ? {} : { authenticate }),
    brokers: () => ownAddresses(broker),
    world: { ...world, network: toBrokers!.network },
  })
  const connect = async (link: MirrorLink): Promise<Kafka> => {
    const source = await sourceOptions(link, options.config, logger)
    const secure = typeof source.tls === 'object' ? new NodeNetwork({ tls: source.tls }) : network
    return new Kafka({ ...common, ...source, world: { ...world, network: secure } })
  }
  const controlResources = options.config.hasAuthorizer ? authorizerSettings(options.config).controlResources : null
  const mirrors = new BrokerMirrors({ broker, logger, controlResources, local, connect })
  return {
    update: () => mirrors.update(),
    close: () => {
      mirrors.close()
      local.engine.close()
    },
  }
}

/** In tests, a client syncs its clock to its cluster. The broker must not adopt the source cluster's time. */
function withoutClockSync(clock: Clock): Clock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    schedule: (delayMs, fire) => clock.schedule(delayMs, fire),
    defer: (run) => clock.defer(run),
  }
}

function ownAddresses({ metadata, config }: Broker): string[] {
  return [...metadata.newest.cluster.brokers.values()].flatMap(({ listeners }) => {
    const address = listeners.get(config.interBrokerListenerName)
    return address === undefined ? [] : formatAddress(address)
  })
}

/** Errors must not quote the file until its `bootstrap.servers` is known to match this source. */
async function sourceOptions(
  { from, configFile }: MirrorLink,
  config: BrokerConfig,
  logger: Logger,
): Promise<KafkaOptions> {
  const brokers = from.split(',')
  if (configFile === undefined) return { brokers }
  const content = await readConfigFile(configFile).catch((error: NodeJS.ErrnoException) => {
    // A client can put arbitrary lines into a log segment by producing them, so binary files must stay refused.
    if (error.name === 'EncodingError') throw new Error(`${configFile} is not a text file in ISO 8859-1`)
    throw new Error(`cannot read ${configFile} (${error.code}). Each broker requires this file`)
  })
  const properties = parseProperties(content)
  if (!matchesBrokers(properties, brokers)) {
    throw new Error(
      `${configFile} must contain the line bootstrap.servers=${from}, so that its credentials are sent only to that cluster`,
    )
  }
  // A client chooses the file, so the providers that the file itself declares do not count.
  const resolved = await resolveUntrustedReferences(properties, config.properties, 'the settings of the broker')
  const options = await kafkaOptionsOf(resolved, {
    loginPolicy: loginPolicyOf(configFile, config),
    mskSigner: () => import('@ottla/object-store/msk-signer'),
    onWarning: (warning) => logger.log('warn', "a mirror's client setting has no effect", { configFile, warning }),
  }).catch((error: Error) => {
    throw new Error(redactResolvedValues(error.message, properties, resolved))
  })
  return { ...options, brokers }
}

/**
 * A client chooses the file, and may have influenced its content, as with a log file. Only files that the operator has
 * listed may make the broker send HTTP requests or use its AWS identity (compare CVE-2025-27817).
 */
function loginPolicyOf(configFile: string, config: BrokerConfig): LoginContext['loginPolicy'] {
  const trusted = config.properties.get(MIRROR_TRUSTED_FILES_KEY)?.split(',') ?? []
  if (trusted.some((path) => path.trim() === configFile)) return 'trusted'
  return () => {
    throw new Error(`to use OAuth or MSK IAM, add ${configFile} to ${MIRROR_TRUSTED_FILES_KEY} on each broker`)
  }
}
