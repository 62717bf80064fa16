/** Combines a share group's in-flight records with its lag. */
import type { Deliveries, InFlight } from '../api-types.ts'
import type { GroupState } from '../watch/snapshot.ts'
import { sum } from '../watch/watcher.ts'

/** The lag can be seconds older than `inFlight`, so this adds the in-flight records that it misses. */
export function withRecordsInFlight(group: GroupState, inFlight: readonly InFlight[]): GroupState {
  const lag = group.lag?.map((partition) => {
    if (partition.lag === null || partition.end === null) return partition
    const open = sum(deliveriesOf(inFlight, partition).map(({ acquired, waiting }) => acquired + waiting))
    return open <= partition.lag ? partition : { ...partition, lag: open, end: partition.end + open - partition.lag }
  })
  return { ...group, lag: lag ?? null }
}

export function deliveriesOf(
  inFlight: readonly InFlight[],
  location: Pick<InFlight, 'topic' | 'partition'>,
): Deliveries[] {
  return inFlight
    .filter(({ topic, partition }) => topic === location.topic && partition === location.partition)
    .flatMap(({ deliveries }) => deliveries)
}

/** Adds up the records of all partitions. */
export function sumByDeliveryCount(inFlight: readonly InFlight[]): Deliveries[] {
  const all = inFlight.flatMap(({ deliveries }) => deliveries)
  const counts = [...new Set(all.map(({ deliveryCount }) => deliveryCount))].sort((a, b) => a - b)
  return counts.map((deliveryCount) => {
    const some = all.filter((delivery) => delivery.deliveryCount === deliveryCount)
    return {
      deliveryCount,
      acquired: sum(some.map((delivery) => delivery.acquired)),
      waiting: sum(some.map((delivery) => delivery.waiting)),
    }
  })
}
