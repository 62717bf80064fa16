/** Builds everything that a release publishes. Needs Podman, Helm and Cargo. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '@ottla/base'
import { repositoryUrl, root } from '../build/packages.ts'
import { releaseNotes } from './notes.ts'

export interface Release {
  /** The output directory, which the build replaces. */
  readonly dir: string
  /** The OCI registry and namespace of the image and the chart, such as `registry.example.com/team`. */
  readonly registry: string
  /** For example, `amd64` and `arm64`. */
  readonly architectures: readonly string[]
  /** Whether to download the license texts of embedded libraries. */
  readonly embeddedLicenses: boolean
  /** Extra arguments for `podman build`. */
  readonly buildArgs: readonly string[]
}

/** The folder in `deploy` of each chart, by its name. */
export const CHARTS: Readonly<Record<string, string>> = { ottla: 'helm', 'ottla-console': 'helm-console' }

/** Helm would give a chart the same file name as the npm package. */
export function chartFile(name: string): string {
  return `${name}-chart-${VERSION}.tgz`
}

/** Returns the standard output. Throws if the command fails. */
export function run(command: string, ...args: readonly string[]): string {
  console.log(`$ ${command} ${args.join(' ')}`)
  return execFileSync(command, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim()
}

/** The local name of an image for one architecture. */
export function localImage(tag: string, architecture: string): string {
  return `localhost/ottla:${tag}-${architecture}`
}

/** Writes `notes.md` and `assets/` to the output directory, and leaves the images in Podman's storage. */
export function buildRelease(release: Release): void {
  const changelogUrl = repositoryUrl && `${repositoryUrl}/blob/v${VERSION}/CHANGELOG.md`
  const notes = releaseNotes(readFileSync(join(root, 'CHANGELOG.md'), 'utf8'), VERSION, changelogUrl)
  rmSync(release.dir, { recursive: true, force: true })
  // The output directory doubles as the image's build context, so it mirrors the repository's layout.
  cpSync(join(root, 'deploy'), join(release.dir, 'deploy'), { recursive: true })
  writeFileSync(join(release.dir, 'notes.md'), notes)
  buildPackages(release)
  for (const [name, folder] of Object.entries(CHARTS)) buildChart(release, name, folder)
  for (const architecture of release.architectures) buildImages(release, architecture)
  writeChecksums(join(release.dir, 'assets'))
}

function buildPackages({ dir, embeddedLicenses }: Release): void {
  const dist = join(dir, 'dist')
  run(process.execPath, join(root, 'tools', 'build.ts'), dist, ...(embeddedLicenses ? ['--embedded-licenses'] : []))
  for (const file of globSync('*.{tgz,cdx.json}', { cwd: dist })) cpSync(join(dist, file), join(dir, 'assets', file))
}

function buildChart({ dir, registry }: Release, name: string, folder: string): void {
  const chart = join(dir, 'deploy', folder)
  const values = join(chart, 'values.yaml')
  const image = `image: ${registry}/ottla:${VERSION}`
  writeFileSync(values, readFileSync(values, 'utf8').replace(/^(?:#.*\n)*image: .*/m, image))
  run('helm', 'lint', '--strict', chart, ...globSync(join(chart, 'ci', '*.yaml')).map((file) => `--values=${file}`))
  run('helm', 'package', chart, '--destination', dir)
  cpSync(join(dir, `${name}-${VERSION}.tgz`), join(dir, 'assets', chartFile(name)))
}

function buildImages({ dir, buildArgs }: Release, architecture: string): void {
  const sources = join(dir, 'deploy', 'image')
  const image = localImage(VERSION, architecture)
  const bitnami = localImage(`${VERSION}-bitnami`, architecture)
  const build = [
    'build',
    // The OCI format has no HEALTHCHECK.
    '--format=docker',
    `--platform=linux/${architecture}`,
    `--label=org.opencontainers.image.version=${VERSION}`,
    ...(repositoryUrl === undefined ? [] : [`--label=org.opencontainers.image.source=${repositoryUrl}`]),
    ...buildArgs,
  ]
  run('podman', ...build, `--tag=${image}`, `--file=${join(sources, 'Dockerfile')}`, dir)
  const variant = ['--pull=never', `--from=${image}`, `--file=${join(sources, 'bitnami.Dockerfile')}`]
  run('podman', ...build, `--tag=${bitnami}`, ...variant, sources)
  for (const name of [image, bitnami]) {
    const reported = run('podman', 'run', '--rm', '--network=none', '--pull=never', name, 'ottla', '--version')
    if (reported !== VERSION) throw new Error(`${name} reports the version "${reported}"`)
  }
}

function writeChecksums(assets: string): void {
  const lines = readdirSync(assets).map((file) => `${hash('sha256', readFileSync(join(assets, file)))}  ${file}\n`)
  writeFileSync(join(assets, 'SHA256SUMS'), lines.join(''))
}
