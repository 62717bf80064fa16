// Renders and parses the Helm chart and the plain manifests.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { condaFolder, pythonKubernetesModules, rootDir } from '../harness/cache.ts'

type Settings = Readonly<Record<string, string>>

export const CHART: string = join(rootDir, 'deploy', 'helm')
export const CONSOLE_CHART: string = join(rootDir, 'deploy', 'helm-console')

/** The fields that the tests read. */
export interface Manifest {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly data?: Settings
  readonly spec?: {
    readonly replicas?: number
    readonly ingress?: readonly object[]
    readonly template?: { readonly spec: { readonly containers: readonly { readonly args: readonly string[] }[] } }
  }
}

/** Returns the standard output. Throws if the command fails. */
export function helm(...args: readonly string[]): string {
  return execFileSync(join(condaFolder('kubernetes-helm'), 'bin', 'helm'), args, { encoding: 'utf8', stdio: 'pipe' })
}

/** The YAML of the release `kafka` in the namespace `shop`. */
export function renderChart(values: object = {}, chart: string = CHART): string {
  const set = Object.entries(values).flatMap(([key, value]) => ['--set-json', `${key}=${JSON.stringify(value)}`])
  return helm('template', 'kafka', chart, '--namespace', 'shop', ...set)
}

/** The YAML of `deploy/kubernetes`. */
export function plainManifests(): string {
  return readFileSync(join(rootDir, 'deploy', 'kubernetes', 'ottla.yaml'), 'utf8')
}

/** Runs a program in which `manifests` is the list of the documents in `yaml`. Returns its output. */
export function withManifests(yaml: string, program: string): string {
  const head = 'import json, sys, yaml\nmanifests = [one for one in yaml.safe_load_all(sys.stdin) if one]\n'
  const env = { ...process.env, PYTHONPATH: pythonKubernetesModules }
  return execFileSync('python3', ['-c', head + program], { input: yaml, env, encoding: 'utf8', stdio: 'pipe' })
}

export function parseManifests(yaml: string): Manifest[] {
  return JSON.parse(withManifests(yaml, 'print(json.dumps(manifests))')) as Manifest[]
}

/** The decoded data of a Secret or a ConfigMap. */
export function dataOf(manifests: readonly Manifest[], kind: 'Secret' | 'ConfigMap', name: string): Settings {
  const data = manifests.find((one) => one.kind === kind && one.metadata.name === name)?.data
  if (data === undefined) throw new Error(`there is no ${kind} ${name}`)
  if (kind === 'ConfigMap') return data
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]))
}
