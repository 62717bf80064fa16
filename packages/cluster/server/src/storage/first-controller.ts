/** Decides, without an operator, whether a controller with empty directories may bootstrap a new cluster. */
import { type Address, formatAddress, sleep } from '@ottla/base'
import type { BrokerConfig } from '@ottla/metadata'
import { fetchLatestEpoch } from '@ottla/raft'
import type { NodeWorld } from '../node-options.ts'
import { accessToControllers } from '../security/listener-security.ts'

const RETRY_BACKOFF_MS = 1000
const REQUEST_TIMEOUT_MS = 2000
/** The number of attempts between log lines. */
const ATTEMPTS_PER_LOG_LINE = 10

/**
 * Resolves to true if all `others` respond and none has seen an election, and to false as soon as one has. There is no
 * timeout, because an unreachable controller may hold the cluster's metadata.
 */
export async function isNewCluster(
  config: BrokerConfig,
  world: NodeWorld,
  clusterId: string,
  others: readonly Address[],
): Promise<boolean> {
  const { clock, random, logger } = world
  const timeouts = { requestTimeoutMs: REQUEST_TIMEOUT_MS, retryBackoffMs: RETRY_BACKOFF_MS }
  const access = await accessToControllers(world, config)
  const options = { ...access, clock, random, logger, nodeId: config.nodeId, ...timeouts }
  for (let attempt = 0; ; attempt++) {
    const epochs = await Promise.allSettled(others.map((address) => fetchLatestEpoch(options, clusterId, address)))
    if (epochs.some((epoch) => epoch.status === 'fulfilled' && epoch.value > 0)) return false
    const missing = epochs.flatMap((epoch, index) =>
      epoch.status === 'rejected' ? `${formatAddress(others[index]!)}: ${(epoch.reason as Error).message}` : [],
    )
    if (missing.length === 0) return true
    if (attempt % ATTEMPTS_PER_LOG_LINE === 0) {
      const message =
        'the log directories are empty. Waiting for all other controllers to determine whether the cluster exists'
      logger.log('info', message, { missing: missing.join('; ') })
    }
    await sleep(clock, RETRY_BACKOFF_MS)
  }
}
