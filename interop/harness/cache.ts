// The paths where `install.ts` has installed the clients and servers.
import { homedir } from 'node:os'
import { join } from 'node:path'

const cacheHome = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache')

/** The directory of `install.ts`. `OTTLA_INTEROP_CACHE` changes it. */
export const cacheDir: string = process.env['OTTLA_INTEROP_CACHE'] ?? join(cacheHome, 'ottla-interop')

export const interopDir: string = join(import.meta.dirname, '..')
export const rootDir: string = join(interopDir, '..')
/** The test certificates. `node.pem` is for `localhost`, includes its key, and is signed by `ca.pem`. */
export const certificatesDir: string = join(rootDir, 'packages', 'cluster', 'server', 'testdata', 'tls')

/** The class path for the jars in `name`. */
export function jars(name: string): string {
  return join(cacheDir, 'jars', name, '*')
}

/** The drivers that were compiled with the jars in `name`. */
export function classes(name: string): string {
  return join(cacheDir, 'classes', name)
}

export const npmModules: string = join(cacheDir, 'npm', 'node_modules')
export const pythonModules: string = join(cacheDir, 'python')
/** Confluent's client with its serializers for schemas. */
export const pythonSchemaModules: string = join(cacheDir, 'python-schemas')
/** The same with the executors of rules, and `moto`, which imitates AWS KMS. */
export const pythonRuleModules: string = join(cacheDir, 'python-rules')
/** Libraries that read files of Avro and Parquet. */
export const pythonFileModules: string = join(cacheDir, 'python-files')
/** PyIceberg. */
export const pythonIcebergModules: string = join(cacheDir, 'python-iceberg')
/** OpenTelemetry's own definitions of its messages. */
export const pythonOtlpModules: string = join(cacheDir, 'python-otlp')
/** The official test suite of JSON Schema. */
export const jsonSchemaSuite: string = join(cacheDir, 'json-schema-suite')
/** The schemas of Kubernetes, and a parser for YAML. */
export const pythonKubernetesModules: string = join(cacheDir, 'python-kubernetes')

/** The folder of a package that `install.ts` has from conda-forge. Its programs are in `bin`. */
export function condaFolder(name: string): string {
  return join(cacheDir, 'conda', name)
}

/** The unpacked Debian packages of rsyslog and syslog-ng, with the layout of `/`. */
export const logShippersRoot: string = join(cacheDir, 'log-shippers')

/** The base of the container image, as `podman load` reads it. */
export const baseImageArchive: string = join(cacheDir, 'base-image.tar')

const debianArch = process.arch === 'x64' ? 'amd64' : process.arch
/** Debian's Java 17, for programs that cannot run on the current Java. */
export const java17: string = `/usr/lib/jvm/java-17-openjdk-${debianArch}/bin/java`

/** The text of Paradise Lost. */
export const bookFile: string = join(cacheDir, 'book', 'paradiselost.txt')
