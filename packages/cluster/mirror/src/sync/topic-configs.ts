/** The configs that a mirror topic gets from its source. */
import { type Admin, type ConfigEntry, partial } from '@ottla/client'
import { ConfigError, topicConfigs, validateTopicConfigs } from '@ottla/metadata'
import type { SyncPass } from './sync-pass.ts'

/** These configs depend on the local cluster rather than on the records. */
const LOCAL_CONFIGS =
  /^(min\.insync\.replicas|unclean\.|flush\.|remote\.|local\.retention\.|(leader|follower)\.replication\.)/
/** Copied even if they are defaults. With other defaults, the target would delete records that the source keeps. */
const ALWAYS_COPIED_CONFIGS: ReadonlySet<string> = new Set(['cleanup.policy', 'retention.ms', 'retention.bytes'])
/** If the configs cannot be read, the mirror deletes only what the source has deleted. */
export const UNLIMITED_RETENTION_CONFIGS: ReadonlyMap<string, string> = new Map([
  ['cleanup.policy', 'delete'],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
])

export function isCopied(name: string): boolean {
  return topicConfigs.has(name) && !LOCAL_CONFIGS.test(name)
}

/** Resolves to the configs by topic name, omitting topics whose configs cannot be described. */
export async function fetchSourceConfigs(
  pass: SyncPass,
  source: Admin,
  topics: readonly string[],
): Promise<Map<string, Map<string, string>>> {
  const resources = topics.map((name) => ({ type: 'topic', name }) as const)
  const { succeeded, failed } = await partial(source.configs.describe(resources, pass.call))
  if (failed.size > 0) {
    const remedy = 'Their mirrors keep all records until the source deletes them. Allow DESCRIBE_CONFIGS in the source'
    pass.warnings.push(
      `the configs of ${failed.size} topics cannot be read (${[...failed.values()][0]!.code}). ${remedy}`,
    )
  }
  return new Map(succeeded.map(({ name, entries }) => [name, selectCopiedConfigs(pass, name, entries)]))
}

function selectCopiedConfigs(pass: SyncPass, topic: string, entries: readonly ConfigEntry[]): Map<string, string> {
  const configs = new Map<string, string>()
  for (const { name, value, source } of entries) {
    if (value === null || !isCopied(name) || (source === 'default' && !ALWAYS_COPIED_CONFIGS.has(name))) continue
    try {
      validateTopicConfigs(new Map([...configs, [name, value]]))
      configs.set(name, value)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      pass.warnings.push(`a config of topic ${topic} is not copied: ${error.message}`)
    }
  }
  return configs
}
