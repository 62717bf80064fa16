import { silentLogger } from '@ottla/base'
import { BROKER, EPOCH } from '@ottla/broker/test-support'
import { SimRandom } from '@ottla/io-sim'
import type { TieringContext } from '../context.ts'
import { type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'
import type { TieredPartition } from '../tiered-partition.test-support.ts'

/** What the broker and the metadata topic report. Tests change it while the code under test runs. */
export interface ClusterState {
  topicExists: boolean
  isLoaded: boolean
  leadsMetadata: boolean
  readonly configs: Map<string, string>
  readonly remote: { copyDisabled: boolean; copyLagMs: number; copyLagBytes: number }
}

export function leaderContext(fixture: TieredPartition): { context: TieringContext; cluster: ClusterState } {
  const remote = { copyDisabled: false, copyLagMs: 0, copyLagBytes: -1 }
  const cluster: ClusterState = { topicExists: true, isLoaded: true, leadsMetadata: false, configs: new Map(), remote }
  const lookUp = (): object | undefined => (cluster.topicExists ? {} : undefined)
  const image = {
    configs: { of: () => cluster.configs },
    topics: { topicById: lookUp, partition: lookUp },
  }
  const metadata = {
    image,
    newest: image,
    topicConfig: () => ({ remote }),
    isCurrent: async () => true,
    configs: { brokerValue: () => '1e9' },
  }
  const write = async (changed: readonly RemoteSegment[], state: number): Promise<void> => {
    for (const segment of changed) {
      const known = fixture.segments.of(segment.partition)
      if (state === SegmentState.COPY_STARTED) known.add({ ...segment })
      else known.update(segment.id, state, null)
    }
  }
  const topic = {
    segments: fixture.segments,
    write,
    isLoaded: () => cluster.isLoaded,
    isLeaderFor: () => cluster.leadsMetadata,
  }
  const broker = { id: BROKER, clock: fixture.clock, random: new SimRandom(1), metadata, config: { number: () => 10 } }
  return { context: { ...fixture, broker, topic, logger: silentLogger } as unknown as TieringContext, cluster }
}

/** Registers a remote segment without uploading anything. */
export function addSegment(
  { segments, partition }: TieredPartition,
  startOffset: number,
  nextOffset: number,
  changes: Partial<RemoteSegment> = {},
): RemoteSegment {
  const known = segments.of(partition)
  const segment = {
    partition: known.partition,
    id: `s${known.all.length}`.padEnd(22, 'A'),
    startOffset,
    nextOffset,
    size: 1,
    maxTimestamp: 0,
    epochs: [{ epoch: EPOCH, startOffset }],
    hasAborts: false,
    brokerId: BROKER,
    startedMs: 0,
    customMetadata: null,
    state: SegmentState.COPY_FINISHED,
    ...changes,
  }
  known.add(segment)
  return segment
}
