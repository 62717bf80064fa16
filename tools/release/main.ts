/**
 * Builds the packages, the images and the chart into `OUT/release`. This is a dry run: only a second run with
 * `--publish` and the same options uploads them, so that the build needs no credentials and its output can be audited.
 *
 *     npm run release -- [--publish] [--registry HOST/NAMESPACE] [--arch ARCH]... [--out OUT] [-- PODMAN_BUILD_ARGS]
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../build/packages.ts'
import { buildRelease, type Release } from './artifacts.ts'
import { publishRelease } from './publish.ts'

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    publish: { type: 'boolean', default: false },
    registry: { type: 'string', default: 'localhost' },
    arch: { type: 'string', multiple: true, default: [process.arch === 'x64' ? 'amd64' : process.arch] },
    // For tests whose npm registry contains no third-party packages.
    'skip-embedded-licenses': { type: 'boolean', default: false },
    out: { type: 'string', default: join(root, 'dist') },
  },
})
const release: Release = {
  dir: resolve(options.out, 'release'),
  registry: options.registry,
  architectures: options.arch,
  embeddedLicenses: !options['skip-embedded-licenses'],
  buildArgs: positionals,
}
// The chart names the image's registry, so a build is valid only for the target that it was made for.
const target = `--registry ${options.registry} --arch ${options.arch.join(' --arch ')}`
const targetFile = join(release.dir, 'target')

if (options.publish) {
  const builtFor = readFileSync(targetFile, 'utf8')
  if (builtFor !== target) throw new Error(`the release was built with ${builtFor}`)
  publishRelease(release)
} else {
  buildRelease(release)
  writeFileSync(targetFile, target)
  console.log(`Built ${join(release.dir, 'assets')}. Nothing was published.`)
}
