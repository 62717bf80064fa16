/** Runs with `--tiered`: the topics keep almost nothing on the disks, and the object store is slow and fails. */
import { SimBucket, type SimRandom } from '@ottla/io-sim'

export interface Tiering {
  readonly bucket: SimBucket
  readonly nodeConfig: Readonly<Record<string, string>>
  /** For each topic that is not compacted. */
  readonly topicConfig: Readonly<Record<string, string>>
}

export function drawTiering(random: SimRandom): Tiering {
  const bucket = new SimBucket()
  bucket.misbehave(random.fork('bucket'), random.pick([0, 0.02, 0.1]), random.pick([1, 20, 100]))
  return {
    bucket,
    nodeConfig: {
      'remote.log.storage.system.enable': 'true',
      'remote.log.manager.task.interval.ms': random.pick(['100', '1000']),
      'follower.fetch.last.tiered.offset.enable': random.pick(['true', 'false']),
    },
    topicConfig: {
      'remote.storage.enable': 'true',
      'segment.ms': random.pick(['300', '3000']),
      // These are below each retention that the clients set.
      'local.retention.ms': random.pick(['1', '300']),
      'local.retention.bytes': random.pick(['1', '5000']),
    },
  }
}
