// The releases whose data and programs must keep working. `install.ts` builds each from the Git history.
import { join } from 'node:path'
import { cacheDir } from './cache.ts'

/** Oldest first. */
export const RELEASES = ['62a1305b', '0e5108a0', 'daf7be635'] as const

export type Release = (typeof RELEASES)[number]

/** The release's sources and documentation, with its dependencies installed. */
export const releaseCheckout = (release: Release): string => join(cacheDir, 'releases', release, 'checkout')

/** A user's project with the release's packed package. */
export const releaseProject = (release: Release): string => join(cacheDir, 'releases', release, 'project')
