/** Copies the dynamic configs of groups, such as `share.isolation.level`. */
import { chunksOf } from '@ottla/base/arrays'
import { Pattern } from '@ottla/base/pattern'
import { type Admin, type ConfigEntry, KafkaError, partial } from '@ottla/client'
import { ConfigResourceType } from '@ottla/metadata'
import { findLocalGroups } from './acls.ts'
import type { SyncPass } from './sync-pass.ts'

const DEAD_LETTER_TOPIC = 'errors.deadletterqueue.topic.name'
const DESCRIBE_BATCH_SIZE = 200
const CANNOT_LIST_ERRORS: ReadonlySet<string> = new Set(['UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED'])
const REJECTED_CONFIG_ERRORS: ReadonlySet<string> = new Set(['INVALID_CONFIG', 'INVALID_REQUEST', 'POLICY_VIOLATION'])

export class GroupConfigSync {
  /** Once refused, the request is not repeated, because each denial goes to the source's audit log. */
  #canListResources = true
  /**
   * The configs that the source was seen to set, by group. Only these are removed: after a failback, the others include
   * those that the first mirror had left behind.
   */
  #managed = new Map<string, ReadonlySet<string>>()

  async run(pass: SyncPass, source: Admin): Promise<void> {
    const leftBehind: string[] = []
    const changes = new Map<string, ReturnType<typeof changeOf>>()
    const managed = new Map<string, ReadonlySet<string>>()
    for (const names of chunksOf(await this.#selectGroups(pass, source), DESCRIBE_BATCH_SIZE)) {
      const resources = names.map((name) => ({ type: 'group', name }) as const)
      const { succeeded, failed } = await partial(source.configs.describe(resources, pass.call))
      for (const [name, { code }] of failed) {
        leftBehind.push(`the configs of ${name}, which cannot be read (${code}). Allow DESCRIBE_CONFIGS in the source`)
      }
      for (const { name, entries } of succeeded) {
        const change = changeOf(pass, name, entries, this.#managed.get(name), leftBehind)
        const inSource = entries.filter((entry) => entry.source === 'group').map((entry) => entry.name)
        managed.set(name, new Set([...inSource, ...change.reset]))
        if (Object.keys(change.set).length + change.reset.length > 0) changes.set(name, change)
      }
    }
    this.#managed = managed
    const localGroups = await findLocalGroups(pass, new Set(changes.keys()))
    for (const [name, change] of changes) {
      if (localGroups.has(name)) {
        leftBehind.push(`the configs of group ${name}, which is already in use in this cluster`)
      } else {
        await pass.attempt(`the configs of group ${name}`, () => applyChange(pass, name, change, leftBehind))
      }
    }
    pass.leftBehind.groupConfigs = leftBehind
  }

  /** Classic groups have no configs. A group can be configured before it exists. */
  async #selectGroups({ link, call }: SyncPass, source: Admin): Promise<string[]> {
    if (link.groups === undefined) return []
    const groups = await source.groups.list(call)
    const names = new Set(
      groups.flatMap(({ groupId, type }) => (/^(consumer|share|streams)$/i.test(type) ? groupId : [])),
    )
    try {
      const resources = this.#canListResources ? await source.configs.resources(call) : []
      for (const { type, name } of resources) {
        if (type === 'group') names.add(name)
      }
    } catch (error) {
      if (!(error instanceof KafkaError) || !CANNOT_LIST_ERRORS.has(error.code)) throw error
      this.#canListResources = false
    }
    const pattern = new Pattern(link.groups)
    return [...names].filter((name) => pattern.matches(name))
  }
}

/** This cluster may have other limits than the source. A config that it rejects must not hold back the others. */
async function applyChange(
  pass: SyncPass,
  group: string,
  change: ReturnType<typeof changeOf>,
  leftBehind: string[],
): Promise<void> {
  try {
    await pass.local.configs.change({ type: 'group', name: group }, change, pass.call)
  } catch (error) {
    if (!(error instanceof KafkaError) || !REJECTED_CONFIG_ERRORS.has(error.code)) throw error
    const names = [...change.reset, ...Object.keys(change.set)]
    if (names.length === 1) {
      leftBehind.push(`${names[0]} of group ${group}, which this cluster rejects: ${error.message}`)
      return
    }
    for (const name of change.reset) await applyChange(pass, group, { set: {}, reset: [name] }, leftBehind)
    for (const [name, value] of Object.entries(change.set)) {
      await applyChange(pass, group, { set: { [name]: value }, reset: [] }, leftBehind)
    }
  }
}

function changeOf(
  pass: SyncPass,
  group: string,
  entries: readonly ConfigEntry[],
  managed: ReadonlySet<string> | undefined,
  leftBehind: string[],
) {
  const current = pass.world.broker.metadata.image.configs.of(ConfigResourceType.GROUP, group)
  const isUnmirroredTopic = (name: string, value: string | null): boolean =>
    name === DEAD_LETTER_TOPIC && value !== null && value !== '' && !pass.isFromSource(value)
  const set: Record<string, string> = {}
  const reset: string[] = []
  for (const { name, value, source } of entries) {
    const desired = source === 'group' ? value : null
    const local = current.get(name) ?? null
    if (desired === local) continue
    if (isUnmirroredTopic(name, local) || (desired === null && managed?.has(name) !== true)) {
      pass.warnings.push(`group ${group} keeps ${name}=${local} in this cluster, which differs from the source`)
    } else if (desired === null) {
      reset.push(name)
    }
    // Brokers write dead letters without an ACL check, so the source must not choose one of this cluster's own topics.
    else if (isUnmirroredTopic(name, desired)) {
      leftBehind.push(`${name} of group ${group}, because topic ${desired} is not mirrored`)
    } else {
      set[name] = desired
    }
  }
  return { set, reset }
}
