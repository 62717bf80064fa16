// Renders the Helm chart, and does for the pods of a StatefulSet what Kubernetes does: it makes their variables and the
// files of their volumes.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { condaFolder, pythonKubernetesModules, rootDir } from '../harness/cache.ts'
import type { Settings } from './container.ts'

export const CHART: string = join(rootDir, 'deploy', 'helm')

/** The fields that the tests read. */
export interface Manifest {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly data?: Settings
  readonly spec?: {
    readonly replicas?: number
    readonly template?: { readonly spec: PodSpec }
    readonly ingress?: readonly object[]
  }
}

interface PodSpec {
  readonly containers: readonly {
    readonly env: readonly Variable[]
    readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
  }[]
  readonly volumes?: readonly {
    readonly name: string
    readonly configMap?: { readonly name: string }
    readonly secret?: { readonly secretName: string }
  }[]
}

interface Variable {
  readonly name: string
  readonly value?: string
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string }
    readonly secretKeyRef?: { readonly name: string; readonly key: string }
  }
}

export interface Pod {
  readonly settings: Settings
  /** The content of each mounted file, by its path. */
  readonly files?: Settings
}

/** Returns the standard output. Throws if the command fails. */
export function helm(...args: readonly string[]): string {
  return execFileSync(join(condaFolder('kubernetes-helm'), 'bin', 'helm'), args, { encoding: 'utf8', stdio: 'pipe' })
}

/** The YAML of the release `kafka` in the namespace `shop`. */
export function renderChart(values: object = {}): string {
  const set = Object.entries(values).flatMap(([key, value]) => ['--set-json', `${key}=${JSON.stringify(value)}`])
  return helm('template', 'kafka', CHART, '--namespace', 'shop', ...set)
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

export function podsOf(manifests: readonly Manifest[]): Pod[] {
  const { metadata, spec } = manifests.find(({ kind }) => kind === 'StatefulSet')!
  const { containers, volumes = [] } = spec!.template!.spec
  const { env, volumeMounts } = containers[0]!
  const files: Record<string, string> = {}
  for (const { name, configMap, secret } of volumes) {
    const { mountPath } = volumeMounts.find((mount) => mount.name === name)!
    const data =
      secret === undefined
        ? dataOf(manifests, 'ConfigMap', configMap!.name)
        : dataOf(manifests, 'Secret', secret.secretName)
    for (const [key, content] of Object.entries(data)) files[join(mountPath, key)] = content
  }
  return Array.from({ length: spec!.replicas! }, (_, index) => {
    const fields: Settings = {
      'metadata.name': `${metadata.name}-${index}`,
      "metadata.labels['apps.kubernetes.io/pod-index']": String(index),
    }
    const settings: Record<string, string> = {}
    for (const { name, value, valueFrom: { fieldRef, secretKeyRef } = {} } of env) {
      if (fieldRef !== undefined) settings[name] = fields[fieldRef.fieldPath]!
      else if (secretKeyRef !== undefined)
        settings[name] = dataOf(manifests, 'Secret', secretKeyRef.name)[secretKeyRef.key]!
      // A value sees only the variables before it.
      else settings[name] = value!.replaceAll(/\$\((\w+)\)/g, (all, other: string) => settings[other] ?? all)
    }
    return { settings, files }
  })
}
