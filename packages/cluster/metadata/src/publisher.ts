import type { MetadataDelta } from './image/delta.ts'
import type { MetadataImage } from './image/image.ts'

/** The origin of a new image. */
export interface LoadManifest {
  /** `snapshot`: the delta changes the last image to the content of a snapshot. */
  readonly kind: 'log' | 'snapshot'
  readonly batches: number
  readonly bytes: number
}

/** A subscriber to metadata images. */
export interface MetadataPublisher {
  readonly name: string
  /**
   * Called with each new image, in order. `delta.image` is the previous image. Must not throw: a publisher has to retry
   * failed work by itself.
   */
  onMetadataUpdate(delta: MetadataDelta, image: MetadataImage, manifest: LoadManifest): void
  /** Called when the metadata quorum has a new leader, or none (-1). */
  onControllerChange?(leaderId: number, epoch: number): void
}
