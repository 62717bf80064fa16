// The tests in Kafka's jars. Every class that starts a cluster is selected, unless excluded-classes.ts lists it.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { bridgeDir, install } from '../harness/install.ts'
import { EXCLUDED_CLASSES } from './excluded-classes.ts'

export type TestsVersion = '4.4.0' | '4.3.1'

const MODULES: readonly { name: string; artifact: string; version: TestsVersion }[] = [
  { name: 'core', artifact: 'kafka_2.13', version: '4.4.0' },
  { name: 'server', artifact: 'kafka-server', version: '4.4.0' },
  { name: 'storage', artifact: 'kafka-storage', version: '4.4.0' },
  { name: 'tools', artifact: 'kafka-tools', version: '4.4.0' },
  { name: 'clients', artifact: 'kafka-clients-integration-tests', version: '4.3.1' },
  { name: 'streams', artifact: 'kafka-streams-integration-tests', version: '4.3.1' },
]

/** Written by Catalog.java. */
interface CatalogEntry {
  readonly artifact: string
  readonly className: string
  readonly methods: readonly string[]
  /** The methods share a static cluster, which can start only once per JVM. */
  readonly sharesCluster: boolean
}

/** A class, with all of its methods or a selection. */
export interface TestClass extends CatalogEntry {
  /** For example `core/FetchRequestTest`. */
  readonly id: string
  readonly module: string
  readonly version: TestsVersion
}

/** Installs the jars and the bridge if necessary. Includes the excluded classes. */
export function loadCatalog(): TestClass[] {
  return MODULES.flatMap(({ name, artifact, version }) => {
    install([`kafka-tests-${version}`])
    const entries = JSON.parse(
      readFileSync(join(bridgeDir(`tests-${version}`), 'catalog.json'), 'utf8'),
    ) as CatalogEntry[]
    return entries
      .filter((entry) => entry.artifact === artifact && entry.methods.length > 0)
      .map((entry) => ({ ...entry, id: `${name}/${entry.className.split('.').at(-1)!}`, module: name, version }))
  })
}

/** For example `core/FetchRequestTest#testZStdCompressedTopic`. */
export function methodIds({ id, methods }: TestClass): string[] {
  return methods.map((method) => `${id}#${method}`)
}

export function isExcluded({ id }: TestClass): boolean {
  return EXCLUDED_CLASSES.some(({ classes }) => classes.includes(id))
}

/** Drops the methods that `keep` rejects, and the classes that are then empty. */
export function filterMethods(classes: readonly TestClass[], keep: (methodId: string) => boolean): TestClass[] {
  return classes
    .map((testClass) => ({
      ...testClass,
      methods: testClass.methods.filter((method) => keep(`${testClass.id}#${method}`)),
    }))
    .filter(({ methods }) => methods.length > 0)
}

/**
 * Selects tests in the order of `names`, each of which is `MODULE` or `[MODULE/]CLASS[#METHOD]`. No names select all
 * modules. An excluded class runs only by its own name. Throws if a name matches nothing.
 */
export function select(catalog: readonly TestClass[], names: readonly string[]): TestClass[] {
  const included = catalog.filter((testClass) => !isExcluded(testClass))
  if (names.length === 0) return included
  const matches = names.flatMap((name) => {
    const found = MODULES.some((module) => module.name === name)
      ? included.filter(({ module }) => module === name)
      : filterMethods(catalog, (methodId) => `/${methodId}#`.includes(`/${name}#`))
    if (found.length === 0) throw new Error(`Kafka's tests have no module, class or method ${name}`)
    return found
  })
  return Array.from(Map.groupBy(matches, ({ id }) => id).values(), (parts) => ({
    ...parts[0]!,
    methods: [...new Set(parts.flatMap(({ methods }) => methods))],
  }))
}
