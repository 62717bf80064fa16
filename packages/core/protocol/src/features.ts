/**
 * Feature levels: each `metadata.version` with its record versions, the other features, and the defaults of each
 * release.
 */

import { defaultFeatureLevels, metadataVersions } from './generated/features.ts'

/**
 * A `metadata.version` with the versions of records and requests that it allows. null: the record or request does not
 * exist yet.
 */
export interface MetadataVersion {
  readonly level: number
  /** For example `4.3-IV0`. */
  readonly name: string
  readonly production: boolean
  readonly registerBroker: number | null
  readonly registerController: number | null
  readonly partition: number | null
  readonly partitionChange: number | null
  /** The version of Fetch between brokers. */
  readonly fetch: number | null
  readonly listOffsets: number | null
  /** True if this level changed the format of metadata records. */
  readonly metadataChanged: boolean
}

/** A level of a feature other than `metadata.version`. */
export interface FeatureLevel {
  readonly name: string
  readonly level: number
  readonly production: boolean
  /** The first `metadata.version` with which this level can be formatted. */
  readonly bootstrap: string
  /** Levels of other features that this level requires. */
  readonly needs: ReadonlyMap<string, number>
}

export interface SupportedFeature {
  readonly listener: string
  readonly name: string
  readonly min: number
  readonly max: number
}

export const METADATA_VERSION_FEATURE = 'metadata.version'

export function metadataVersionOf(level: number): MetadataVersion | null {
  return metadataVersions.find((version) => version.level === level) ?? null
}

/** Finds a level by its full name (`4.3-IV0`), or by a release (`4.3`, the last production level of that release). */
export function metadataVersionNamed(name: string): MetadataVersion | null {
  const exact = metadataVersions.find((version) => version.name === name)
  if (exact !== undefined) return exact
  return metadataVersions.findLast((version) => version.production && version.name.startsWith(`${name}-`)) ?? null
}

/**
 * The levels of all other features that `storage format` sets for this metadata version. null if the name is unknown.
 */
export function defaultLevelsOf(metadataVersionName: string): ReadonlyMap<string, number> | null {
  return defaultFeatureLevels.get(metadataVersionName) ?? null
}
