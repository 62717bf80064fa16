/** Plans the connectors for an address, for `ottla connect create` and the project file alike. */
import {
  assumedFormat,
  finalPlan,
  keptSinkProps,
  type Plan,
  plansFor,
  type TopicFormat,
  type TopicLayout,
} from '@ottla/connect'
import type { AddressPlanner } from '@ottla/project'
import type { ClusterOptions } from '../connection/cluster.ts'
import { findRegistryUrl } from '../connection/registry-address.ts'
import type { RegistryOption } from '../connection/registry-options.ts'
import { type ConnectorConfigs, fetchConfigs, type WorkerOptions } from './connect-worker.ts'
import { formatsOf } from './topic-formats.ts'

type ServiceOptions = WorkerOptions & ClusterOptions & RegistryOption

export interface AddressOptions extends ServiceOptions, TopicLayout {
  readonly tables: readonly string[]
  readonly topics: readonly string[]
  readonly changes?: boolean
  readonly poll?: boolean
  readonly merge?: boolean
  readonly omitFields?: boolean
  readonly name?: string
  /** Default: detected. */
  readonly formats?: ReadonlyMap<string, TopicFormat>
}

/** `registryUrl` is the one that a source uses, if any. */
export async function planAddress(
  address: string,
  settings: Plan['config'],
  options: AddressOptions,
  connectors: ConnectorConfigs,
): Promise<{ readonly found: readonly Plan[]; readonly registryUrl: string | undefined }> {
  const formats = options.formats ?? (await formatsOf(options.topics, options, settings))
  const changes = options.poll === true ? false : options.changes
  const registryUrl = options.topics.length === 0 ? await findRegistryUrl(options) : undefined
  const found = await plansFor(address, { ...options, changes, connectors, formats, settings, registryUrl })
  return { found, registryUrl }
}

/** An existing source keeps its converters, but their registry has another address after a restore or a failover. */
export function withRegistry(
  existing: Plan['config'] | undefined,
  url: string | undefined,
): Plan['config'] | undefined {
  if (existing === undefined || url === undefined) return existing
  const names = ['key', 'value'].map((part) => `${part}.converter.schema.registry.url`)
  return { ...existing, ...Object.fromEntries(names.filter((name) => name in existing).map((name) => [name, url])) }
}

export function addressPlanner(services: ServiceOptions): AddressPlanner {
  return async (name, { url, ...options }, settings, assumed) => {
    const connectors = await fetchConfigs(services)
    const formats =
      assumed === undefined
        ? await formatsOf(options.topics, { ...services, ...options }, settings)
        : new Map(options.topics.map((topic) => [topic, assumedFormat(assumed)]))
    const { found, registryUrl } = await planAddress(
      url,
      settings,
      { ...services, ...options, name, formats },
      connectors,
    )
    if (found.length > 1) throw new Error('each of its tables or topics needs a connector. Declare them separately')
    const plan = { ...found[0]!, name }
    const existing = withRegistry(connectors.get(name), registryUrl)
    // Unlike the command, the file names all of the user's settings, so only derived ones and converters are kept.
    const isDerived = ([key]: [string, string]): boolean => key in plan.config || /^(key|value)\.converter/.test(key)
    const kept = existing && Object.fromEntries(Object.entries(existing).filter(isDerived))
    const config = existing ? keptSinkProps(plan.config, existing, formats.get(options.topics[0]!)) : plan.config
    return finalPlan({ ...plan, config }, kept, settings, options.omitFields).config
  }
}
