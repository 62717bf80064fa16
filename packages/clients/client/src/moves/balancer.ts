/** How a client observes the automatic balancer, and keeps it from undoing a drain. */
import { type BalancerStatus, balancerBrokerId } from '@ottla/protocol'
import type { Admin } from '../admin/admin.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import { KafkaError } from '../errors.ts'
import { fetchReport } from './layout.ts'

/** Returns null if the broker that would run the balancer is not Ottla. Requires DESCRIBE on the cluster. */
export async function fetchBalancerStatus(
  admin: Admin,
  options: AdminCallOptions = {},
): Promise<BalancerStatus | null> {
  const { brokers } = await admin.cluster.describe(options)
  const brokerId = balancerBrokerId(brokers.filter(({ isFenced }) => !isFenced))
  return brokerId === null ? null : await admin.cluster.balancerStatusAt(brokerId, options)
}

/** Cordons the running brokers that the balancer would otherwise fill again, and returns their ids. */
export async function cordonForDrain(admin: Admin, brokerIds: readonly number[]): Promise<number[]> {
  if (brokerIds.length === 0) return []
  const status = await fetchBalancerStatus(admin)
  if (status === null || status.mode === 'off') return []
  const cordoned: number[] = []
  for (const { id, isFenced } of (await admin.cluster.describe()).brokers) {
    if (isFenced || !brokerIds.includes(id) || (await fetchReport(admin, id, [])).isCordoned) continue
    try {
      await admin.configs.change({ type: 'broker', name: String(id) }, { set: { 'cordoned.log.dirs': '*' } })
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== 'INVALID_CONFIG') throw error
      const advice = 'Run `ottla cluster balancer disable` first'
      throw new KafkaError(
        error.code,
        `cannot cordon broker ${id}, so the balancer would fill it again (${error.message}). ${advice}`,
      )
    }
    cordoned.push(id)
  }
  return cordoned
}
