import type { FeatureLevelRecord } from '@ottla/protocol'
import { createFeatureLevelRecord } from '@ottla/protocol'
import { type ImageWriter, sortedByKey } from './writer.ts'

/** The feature that decides which records may be written. */
export const METADATA_VERSION = 'metadata.version'

/** Finalized features. metadata.version has its own field, because the versions of all records depend on it. */
export class FeaturesImage {
  static readonly EMPTY: FeaturesImage = new FeaturesImage(new Map(), null)
  /** Without metadata.version. Levels are above 0. Sorted by name. */
  readonly finalized: ReadonlyMap<string, number>
  /** null until the bootstrap records are loaded. */
  readonly metadataVersion: number | null

  constructor(finalized: ReadonlyMap<string, number>, metadataVersion: number | null) {
    this.finalized = finalized
    this.metadataVersion = metadataVersion
  }

  /** The finalized level of a feature, including metadata.version. 0 if it has none. */
  level(name: string): number {
    return name === METADATA_VERSION ? (this.metadataVersion ?? 0) : (this.finalized.get(name) ?? 0)
  }

  /** All finalized features by name, including metadata.version. ApiVersions responses contain these. */
  all(): Map<string, number> {
    const all = new Map(this.finalized)
    if (this.metadataVersion !== null) all.set(METADATA_VERSION, this.metadataVersion)
    return all
  }

  /** KIP-966: the cluster keeps eligible leader replicas. */
  get isElrEnabled(): boolean {
    return this.level('eligible.leader.replicas.version') >= 1
  }
}

/** metadata.version comes first, because the versions of all later records depend on it. */
export function writeFeatures(image: FeaturesImage, writer: ImageWriter): void {
  const write = (name: string, featureLevel: number) =>
    writer.write('FeatureLevelRecord', createFeatureLevelRecord({ name, featureLevel }))
  if (image.metadataVersion !== null) write(METADATA_VERSION, writer.metadataVersion)
  for (const [name, level] of image.finalized) write(name, level)
}

export class FeaturesDelta {
  readonly image: FeaturesImage
  /** New levels. null means that the feature is no longer finalized. */
  readonly changes: Map<string, number | null> = new Map()

  constructor(image: FeaturesImage) {
    this.image = image
  }

  setLevel(record: FeatureLevelRecord): void {
    this.changes.set(record.name, record.featureLevel === 0 ? null : record.featureLevel)
  }

  finishSnapshot(): void {
    for (const name of this.image.finalized.keys()) {
      if (!this.changes.has(name)) this.changes.set(name, null)
    }
  }

  apply(): FeaturesImage {
    const levels = new Map(this.changes)
    levels.delete(METADATA_VERSION)
    const metadataVersion = this.changes.get(METADATA_VERSION) ?? this.image.metadataVersion
    return new FeaturesImage(sortedByKey(this.image.finalized, levels), metadataVersion)
  }
}
