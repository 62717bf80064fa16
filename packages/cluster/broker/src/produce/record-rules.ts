/** The stage of a Produce request that checks its records against the rules of their topics. */
import type { WrittenBatch } from '../record-rules/record-checks.ts'
import type { ProduceWork, Stage } from './work.ts'

export const checkRecordRules: Stage = (work) => {
  const { recordChecks } = work.call.broker
  if (work.problem !== null || !recordChecks.needsAsyncCheck(() => batchesOf(work))) return null
  return (next) =>
    recordChecks
      .refusals(batchesOf(work))
      .then((refusals) => void (work.refusals = refusals))
      .then(next)
}

function batchesOf(work: ProduceWork): WrittenBatch[] {
  const mayConfigure = (topic: string): boolean => work.call.authorize('ALTER_CONFIGS', 'TOPIC', [topic]).has(topic)
  return work.request.topicData.flatMap((data) => {
    const known = work.resolveTopic(data)
    if (typeof known === 'number') return []
    return data.partitionData.flatMap(({ records }) =>
      records === null ? [] : { topic: known.name, records, principal: work.call.principal, mayConfigure },
    )
  })
}
