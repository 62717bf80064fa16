/**
 * No run is long enough to exhaust the 32767 producer epochs, so half of the transactional ids start near the limit.
 */
import { TransactionShard } from '@ottla/coordinator/simulation'
import type { SimRandom } from '@ottla/io-sim'
import { wrapMethod } from '../replace-method.ts'
import { LAST_EPOCH } from './transaction-rules.ts'

const MAX_EPOCHS_LEFT = 12

/** Changes all coordinators of this process. Returns the function that restores them. */
export function ageTransactionalIds(ofWorld: SimRandom): () => void {
  const random = ofWorld.fork('old ids')
  return wrapMethod(
    TransactionShard.prototype,
    'initProducerId',
    (init) =>
      function (this: TransactionShard, id, ...more) {
        const decision = init.call(this, id, ...more)
        const { records, reply } = decision
        if (this.transactions.has(id) || typeof reply === 'string' || random.chance(0.5)) return decision
        const producerEpoch = LAST_EPOCH - random.below(MAX_EPOCHS_LEFT)
        return {
          records: records.map((record) => ({ ...record, value: { ...record.value!, producerEpoch } })),
          reply: { ...reply, producerEpoch },
        }
      },
  )
}
