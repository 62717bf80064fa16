import type {
  Clock,
  Cryptography,
  Disk,
  Logger,
  Metrics,
  Network,
  OauthBearerOptions,
  ObjectStore,
  Random,
} from '@ottla/base'
import type { BrokerEvents, RecordRulesSource } from '@ottla/broker'
import type { ClientCredentialsOptions } from '@ottla/client'
import type { ConnectionContext, TokenCheck } from '@ottla/dispatch'
import type { WalLimits } from '@ottla/log'
import type { BrokerConfig } from '@ottla/metadata'
import type { ConnectionHandler } from '@ottla/net'
import type { RecordSummarizer } from '@ottla/protocol'
import type { QuorumWatcher } from '@ottla/raft'

/** Validation rules for signed tokens (JWT). */
export interface TokenRules {
  /** The JWKS URL: http, https or file. */
  readonly keysUrl: URL
  readonly keysRefreshMs: number
  /** null accepts every issuer. */
  readonly issuer: string | null
  /** The accepted audiences. An empty list accepts any. */
  readonly audience: readonly string[]
  /** The claim that holds the user name. */
  readonly userClaim: string
  readonly clockSkewSeconds: number
}

export interface NodeSecurity {
  /** Returns the network of a listener with TLS. Throws ConfigError. */
  readonly tlsNetwork: (listener: string) => Network
  /** Throws ConfigError if these dynamic configs of the node name an invalid keystore or truststore. */
  readonly checkConfigs: (dynamic: ReadonlyMap<string, string>) => void
  /** New connections use the keystores and truststores in these dynamic configs of the node. */
  readonly reconfigure: (dynamic: ReadonlyMap<string, string>) => void
  readonly cryptography: Cryptography
  readonly signedTokens: (rules: TokenRules) => TokenCheck
  /** Loads the keys for all results of `signedTokens`. Rejects with a ConfigError if some are unavailable. */
  readonly loadTokenKeys: () => Promise<void>
  /** Rejects if the options are invalid. Tokens are requested only when a connection needs one. */
  readonly clientCredentials: (options: ClientCredentialsOptions) => Promise<OauthBearerOptions>
}

/** A node's I/O dependencies, real or simulated. */
export interface NodeWorld {
  readonly clock: Clock
  /** Measures how long followers have been behind. Default: `clock`. */
  readonly lagClock?: Pick<Clock, 'monotonic'> | undefined
  readonly random: Random
  readonly disk: Disk
  /** The limit of the JavaScript heap, from which some default limits follow. Default: none. */
  readonly heapBytes?: number | undefined
  readonly network: Network
  /** Absent if this world has no TLS and no SASL. */
  readonly security?: NodeSecurity
  readonly logger: Logger
  /** Reads compressed batches on worker threads. If absent, they are read on the event loop. */
  readonly summarizer?: RecordSummarizer
  /** The store for `remote.log.storage.system.enable=true`, if the configs name none. */
  readonly objectStore?: (() => ObjectStore | Promise<ObjectStore>) | undefined
}

export type Intercept = (handler: ConnectionHandler<ConnectionContext>) => ConnectionHandler<ConnectionContext>

export interface KafkaNodeOptions {
  readonly config: BrokerConfig
  readonly world: NodeWorld
  readonly metrics: Metrics
  /** Pass `schemaRules`. It is required, so that no broker ignores a schema that its topic enforces. */
  readonly recordRules: RecordRulesSource
  readonly events?: BrokerEvents
  /** Formats the directories if all of them are empty or missing. By default the node refuses to start on them. */
  readonly formatIfEmpty?: boolean
  /** The cluster id for `formatIfEmpty`. Default: a random one. */
  readonly clusterId?: string
  /**
   * The name of this machine for clients on other machines. It replaces the address of listeners that listen on all
   * addresses.
   */
  readonly hostname?: string
  /** The fully qualified form of `hostname`, which is advertised in its place. */
  readonly canonicalHostname?: string
  /** If false, the controller's listeners are not opened, because only other nodes need them. Default: true. */
  readonly bindControllerListeners?: boolean
  /** The number of logs opened eagerly after a clean shutdown, in addition to those that cannot be deferred. */
  readonly logsAtStart?: number
  /** The maximum memory for the newest records of all logs, in bytes. */
  readonly tailBytes?: number
  /** @internal Smaller limits for the write-ahead logs, so that a simulation reaches them with little data. */
  readonly walLimits?: Partial<WalLimits>
  /** Aborts a startup that is waiting for other nodes. `KafkaNode.start` then rejects with the signal's reason. */
  readonly signal?: AbortSignal
  /** Called once, if the node has lost its metadata log or all its log directories. The caller must stop it then. */
  readonly onFatal?: (error: Error) => void
  /** For tests that inject faults. The result handles the connections of a listener in place of `handler`. */
  readonly intercept?: Intercept | undefined
  /** Lets the simulator observe the quorum. */
  readonly quorumWatcher?: QuorumWatcher
}
