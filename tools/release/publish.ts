import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '@ottla/base'
import type { Manifest } from '../build/packages.ts'
import { CHARTS, chartFile, localImage, type Release, run } from './artifacts.ts'

/** A prerelease must not become what users install by default. */
const CHANNEL = VERSION.includes('-') ? 'next' : 'latest'

/**
 * Uploads the output of `buildRelease`, using the existing logins of Podman, Helm and npm. It can be repeated after a
 * failure. npm comes last, because a version there can never be replaced.
 */
export function publishRelease(release: Release): void {
  const tarballs = unpublishedTarballs(release)
  for (const variant of ['', '-bitnami']) pushImage(release, variant)
  for (const name of Object.keys(CHARTS)) {
    run('helm', 'push', join(release.dir, 'assets', chartFile(name)), `oci://${release.registry}/charts`)
  }
  for (const tarball of tarballs) run('npm', 'publish', tarball, '--access=public', `--tag=${CHANNEL}`)
}

/** Throws if this version was already published with other content, as happens when a tag is moved. */
function unpublishedTarballs({ dir }: Release): string[] {
  const packages = join(dir, 'dist', 'npm')
  return readdirSync(packages).flatMap((folder) => {
    const { name, version } = JSON.parse(readFileSync(join(packages, folder, 'package.json'), 'utf8')) as Manifest
    const tarball = join(dir, 'assets', `${name.replace('@', '').replace('/', '-')}-${version}.tgz`)
    const integrity = publishedIntegrity(`${name}@${version}`)
    if (integrity === '') return [tarball]
    if (integrity === `sha512-${hash('sha512', readFileSync(tarball), 'base64')}`) return []
    throw new Error(`${name}@${version} is already published with different content. Release a new version.`)
  })
}

/** Empty if the version has not been published. */
function publishedIntegrity(specifier: string): string {
  const args = ['view', specifier, 'dist.integrity', '--loglevel=error']
  const { status, stdout, stderr } = spawnSync('npm', args, { encoding: 'utf8' })
  if (status !== 0 && !stderr.includes('E404')) throw new Error(`could not look up ${specifier}:\n${stderr}`)
  return stdout.trim()
}

function pushImage({ registry, architectures }: Release, variant: string): void {
  const images = architectures.map((name) => `containers-storage:${localImage(VERSION + variant, name)}`)
  const manifest = localImage(VERSION + variant, 'all')
  run('podman', 'manifest', 'create', manifest, ...images)
  try {
    for (const tag of [VERSION, CHANNEL]) {
      run(
        'podman',
        'manifest',
        'push',
        '--all',
        '--format=v2s2',
        manifest,
        `docker://${registry}/ottla:${tag}${variant}`,
      )
    }
  } finally {
    run('podman', 'manifest', 'rm', manifest)
  }
}
