import type { TieringContext } from '../context.ts'
import type { StoreIdentity } from '../store/store-identity.ts'

/** Gives an unmarked store its identity. If the cluster has remote segments, the store must hold some of them. */
export async function markStore({ broker, store, topic }: TieringContext, identity: StoreIdentity): Promise<void> {
  const samples = [...topic.segments.all()].flatMap((segments) => {
    const { topicId, index } = segments.partition
    // The objects of stray segments may have been moved away.
    if (broker.metadata.image.topics.partition(topicId, index) === undefined) return []
    const finished = [...segments.finishedAfter(0)]
    return finished.length === 0 ? [] : [finished.at(-1)!, finished[0]!]
  })
  if (samples.length === 0) return await identity.mark()
  for (const segment of samples) {
    if (await store.has(segment)) return await identity.mark()
  }
  throw new Error(`${store.url} contains none of the cluster's segments`)
}
