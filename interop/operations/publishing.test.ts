// Builds a release, audits it with OSV-Scanner, and publishes it to real npm and OCI registries. Needs root.
import { appendFileSync, globSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { VERSION } from '@ottla/base'
import { beforeAll, describe, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { baseImageArchive, cacheDir, condaFolder, rootDir } from '../harness/cache.ts'
import { cannotMakeNetworks } from '../harness/own-network.ts'
import { npmConfigMounts, Podman } from '../harness/podman.ts'
import { commandOutput, startChild, stopChild, until } from '../harness/process.ts'

const TIMEOUT_MS = 600_000
const dir = mkdtempSync(join(tmpdir(), 'publishing-'))
const assets = join(dir, 'release', 'assets')
const tools = join(cacheDir, 'npm-release')
const podman = new Podman(dir)
const ociAddress = `127.0.0.1:${await freePort()}`
const npmAddress = `127.0.0.1:${await freePort()}`
const registry = `${ociAddress}/team`
const certificate = join(dir, 'registry.crt')
const programs = ['kubernetes-helm', 'osv-scanner'].map((name) => join(condaFolder(name), 'bin'))
const env = {
  ...podman.env,
  PATH: [...programs, process.env['PATH']].join(delimiter),
  SSL_CERT_FILE: certificate,
  OSV_SCANNER_LOCAL_DB_CACHE_DIRECTORY: dir,
  // The test must never reach a public registry with a maintainer's credentials.
  npm_config_registry: `http://${npmAddress}/`,
  NPM_CONFIG_REGISTRY: `http://${npmAddress}/`,
  'npm_config_@ottla:registry': `http://${npmAddress}/`,
  [`npm_config_//${npmAddress}/:_authToken`]: 'anonymous',
}

function run(command: string, ...args: string[]): Promise<string> {
  return commandOutput(command, args, { env, timeoutMs: TIMEOUT_MS })
}

function release(...args: string[]): Promise<string> {
  return run(
    process.execPath,
    join(rootDir, 'tools', 'release', 'main.ts'),
    '--out',
    dir,
    '--registry',
    registry,
    ...args,
  )
}

function build(): Promise<string> {
  return release(
    '--skip-embedded-licenses',
    '--',
    '--pull=never',
    '--layers=false',
    '--network=host',
    ...npmConfigMounts(dir),
  )
}

function writeJson(name: string, value: object): string {
  writeFileSync(join(dir, name), JSON.stringify(value))
  return join(dir, name)
}

async function startRegistries(): Promise<() => Promise<unknown>> {
  const key = join(dir, 'registry.key')
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=registry -addext subjectAltName=IP:127.0.0.1'
  await run('openssl', ...request.split(' '), '-keyout', key, '-out', certificate)
  const ociConfig = writeJson('oci.yml', {
    version: 0.1,
    storage: { filesystem: { rootdirectory: join(dir, 'oci') } },
    http: { addr: ociAddress, tls: { certificate, key } },
  })
  const npmConfig = writeJson('npm.yaml', {
    storage: join(dir, 'npm'),
    listen: npmAddress,
    max_body_size: '100mb',
    packages: { '**': { access: '$all', publish: '$all' } },
  })
  const oci = startChild('docker-registry', ['serve', ociConfig])
  const npm = startChild(process.execPath, [join(tools, 'node_modules', '.bin', 'verdaccio'), '--config', npmConfig])
  await until('the registries listen', 60_000, () => {
    return (oci.output().includes(ociAddress) && npm.output().includes(npmAddress)) || undefined
  })
  return () => Promise.all([stopChild(oci), stopChild(npm)])
}

/** Audits against a database in which every version of the named packages is vulnerable. */
async function audit(npmNames: readonly string[], crateNames: readonly string[]): Promise<string> {
  for (const [ecosystem, names] of Object.entries({ npm: npmNames, 'crates.io': crateNames })) {
    const ranges = [{ type: 'SEMVER', events: [{ introduced: '0' }] }]
    const affected = names.map((name) => ({ package: { ecosystem, name }, ranges }))
    const advisory = writeJson('advisory.json', { id: `TEST-${ecosystem}`, modified: '2026-01-01T00:00:00Z', affected })
    const database = join(dir, 'osv-scanner', ecosystem)
    mkdirSync(database, { recursive: true })
    await run('python3', '-m', 'zipfile', '-c', join(database, 'all.zip'), advisory)
  }
  return await run(join(rootDir, 'tools', 'release', 'audit.sh'), assets, '--offline')
}

describe.skipIf(cannotMakeNetworks() !== null)('a release', () => {
  beforeAll(startRegistries)
  beforeAll(async () => {
    await podman.run(['load', '--input', baseImageArchive])
    await build()
  }, TIMEOUT_MS)

  test('the dry run writes checksummed assets and publishes nothing', async () => {
    const checked = await run('env', '--chdir', assets, 'sha256sum', '--check', 'SHA256SUMS')
    const files = readdirSync(assets).filter((name) => name !== 'SHA256SUMS')
    expect(checked.trim().split('\n').toSorted()).toEqual(files.map((name) => `${name}: OK`).toSorted())
    expect(files).toEqual(expect.arrayContaining([`ottla-${VERSION}.tgz`, `ottla-console-chart-${VERSION}.tgz`]))
    expect(readdirSync(dir)).not.toContain('oci')
    await expect(run('npm', 'view', 'ottla')).rejects.toThrow('E404')
  })

  test("the SBOMs satisfy CycloneDX's schema", async () => {
    const { JsonStrictValidator } = createRequire(join(tools, 'index.js'))(
      '@cyclonedx/cyclonedx-library/Validation',
    ) as {
      JsonStrictValidator: new (version: string) => { validate(json: string): Promise<unknown> }
    }
    const sboms = globSync(join(assets, '*.cdx.json')).map((file) => readFileSync(file, 'utf8'))
    const errors = await Promise.all(sboms.map((sbom) => new JsonStrictValidator('1.6').validate(sbom)))
    expect(errors).toEqual([null, null, null])
  })

  test('the package reproduces license and NOTICE files', async () => {
    const notices = await run('tar', '-xOf', join(assets, `ottla-${VERSION}.tgz`), 'package/THIRD-PARTY.txt')
    for (const file of ['preact/LICENSE', 'aws-msk-iam-sasl-signer-js/NOTICE']) {
      expect(notices).toContain(readFileSync(join(rootDir, 'node_modules', file), 'utf8').trim())
    }
  })

  test('the audit covers bundled, embedded and installed libraries, but no development tools', async () => {
    await audit(['vitest'], ['tokio'])
    for (const name of ['hono', '@preact/signals', 'fast-uri', 'pg-protocol', 'msgpackr']) {
      await expect(audit([name], [])).rejects.toThrow(new RegExp(`TEST-npm.*${name}`))
    }
    await expect(audit([], ['lz4_flex'])).rejects.toThrow(/TEST-crates.*lz4_flex/)
  })

  test('users can fetch the published packages, images and charts', async () => {
    await release('--publish')
    for (const name of ['ottla', '@ottla/client']) {
      expect(await run('npm', 'view', `${name}@${VERSION}`, 'version')).toBe(`${VERSION}\n`)
    }
    expect(await run('npm', 'view', '@ottla/kafkajs', 'versions')).toMatch(/\b2\.\d+\.\d+/)
    const image = `${registry}/ottla:${VERSION}`
    const render = (chart: string, ...options: string[]): Promise<string> =>
      run('helm', 'template', 'kafka', `oci://${registry}/charts/${chart}`, '--version', VERSION, ...options)
    expect(await render('ottla')).toContain(`image: "${image}"`)
    const consoleValues = join(rootDir, 'deploy', 'helm-console', 'ci', 'lint-values.yaml')
    expect(await render('ottla-console', '--values', consoleValues)).toContain(`image: "${image}"`)
    expect(await run('podman', 'run', '--rm', '--network=none', image, 'ottla', '--version')).toBe(`${VERSION}\n`)
    expect(await run('podman', 'run', '--rm', '--network=none', `${image}-bitnami`, 'id', '-u')).toBe('1001\n')
    expect(await run('podman', 'image', 'inspect', '--format={{.HealthCheck}}', image)).toContain('readyz')
  })

  test('publishing can be repeated, but not with other content or for another registry', async () => {
    // A rerun of the workflow starts from scratch, so the packages must be reproducible.
    await build()
    expect(await release('--publish')).not.toContain('npm publish')
    await expect(release('--publish', '--registry', `${ociAddress}/other`)).rejects.toThrow('was built with')
    appendFileSync(join(assets, `ottla-${VERSION}.tgz`), 'changed')
    await expect(release('--publish')).rejects.toThrow('different content')
  })
})
