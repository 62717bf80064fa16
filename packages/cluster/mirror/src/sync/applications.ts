/**
 * Follows the Streams applications and SQL queries whose manifests are mirrored. Their offsets and topics are copied
 * independently, so after a failover they agree only if both happen to be those of one moment in the source. The
 * mirror records such moments as checkpoints, and a failover stops each application that is not at its checkpoint.
 */
import { ZERO_UUID } from '@ottla/base'
import { isSqlGroup } from '@ottla/base/system-topics'
import { type CommittedOffset, type Kafka, partial, type TopicInfo } from '@ottla/client'
import {
  applicationOfManifest,
  type Checkpoint,
  checkpointKey,
  type Manifest,
  ManifestStore,
  partTopic,
  unlessUnreadable,
  writtenTopics,
} from '@ottla/platform'
import type { MirrorTopicState } from '@ottla/protocol'
import type { StatusTopic } from '../status-topic.ts'
import { configsOf, type MirrorWorld } from '../world.ts'
import { nameOf, type SyncPass } from './sync-pass.ts'

type Offset = Pick<CommittedOffset, 'topic' | 'partition' | 'offset'> & { readonly metadata?: string | null }

export class ApplicationSync {
  readonly #status: StatusTopic
  #stores = new Map<string, ManifestStore>()
  #manifests = new Map<string, Manifest>()

  constructor(status: StatusTopic) {
    this.#status = status
  }

  /** Call it before the groups are copied. */
  async run(pass: SyncPass, sourceTopics: readonly TopicInfo[]): Promise<void> {
    await this.#readManifests(pass)
    await this.#followRebuilds(pass, sourceTopics)
  }

  async #readManifests(pass: SyncPass): Promise<void> {
    const ids = pass.topics().flatMap(({ topic }) => applicationOfManifest(topic.name) ?? [])
    this.#stores = new Map(ids.map((id) => [id, this.#stores.get(id) ?? new ManifestStore(pass.world.local, id)]))
    const manifests = new Map<string, Manifest>()
    for (const [id, store] of this.#stores) {
      const manifest = (await unlessUnreadable(store.read(pass.call)))?.manifest
      if (manifest != null) manifests.set(id, manifest)
    }
    this.#manifests = manifests
  }

  /** A rebuild deletes the internal topics. So does the mirror, whose next pass copies their successors. */
  async #followRebuilds(pass: SyncPass, sourceTopics: readonly TopicInfo[]): Promise<void> {
    const copiedIds = new Map(pass.topics().map(({ topic, topicState }) => [topic.name, topicState.sourceTopicId]))
    const sourceIds = new Map(sourceTopics.map(({ name, id }) => [name, id]))
    const replaced = [...this.#manifests].flatMap(([id, { parts, isReset }]) =>
      parts
        .map((part) => partTopic(id, part))
        .filter((name) => ![undefined, ZERO_UUID, sourceIds.get(name)].includes(copiedIds.get(name)))
        .filter((name) => isReset || sourceIds.has(name)),
    )
    if (replaced.length > 0) await pass.local.topics.delete(replaced, pass.call)
  }

  /**
   * Dropping a query deletes its group. With the copied offsets and without its state, the same statement would later
   * skip the records before them. A group that was only hidden is copied again, or fails its checkpoint.
   */
  async followDrops(pass: SyncPass, goneGroups: readonly string[]): Promise<void> {
    const dropped = goneGroups.filter((id) => isSqlGroup(id) && this.#stores.has(id))
    if (dropped.length === 0) return
    const { failed } = await partial(pass.local.groups.delete(dropped, pass.call))
    for (const error of failed.values()) {
      if (error.code !== 'GROUP_ID_NOT_FOUND' && error.code !== 'NON_EMPTY_GROUP') throw error
    }
  }

  /** Does nothing unless the group is an application at rest. `committed` was just read from the source. */
  async checkpoint(
    pass: SyncPass,
    source: Kafka,
    id: string,
    committed: readonly CommittedOffset[],
    healthy: ReadonlySet<string>,
  ): Promise<void> {
    const manifest = this.#manifests.get(id)
    if (manifest === undefined) return
    const topics = writtenTopics(id, manifest)
    const mirrored = pass.partitions()
    const written = mirrored.filter(({ topic }) => topics.includes(topic))
    const lacksState = topics.some(
      (name) => !manifest.outputs.includes(name) && !written.some(({ topic }) => topic === name),
    )
    const offsets = committed.filter((entry) => mirrored.some(({ topic }) => topic === entry.topic))
    const isHealthy = [...written, ...offsets].every((entry) => healthy.has(nameOf(entry)))
    if ((lacksState && !manifest.isReset) || !isHealthy) return
    const endsOf = async (
      kafka: Kafka,
      partitions: readonly Omit<Offset, 'offset'>[],
      isolation: 'committed' | 'uncommitted',
    ) => {
      const list = partitions.map(({ topic, partition }) => ({ topic, partition }))
      const ends = list.length === 0 ? [] : await kafka.admin().offsets.list(list, 'end', { ...pass.call, isolation })
      return Object.fromEntries(ends.map((end) => [nameOf(end), end.offset]))
    }
    const checkpoint = { offsets: textOf(offsets), ends: await endsOf(source, written, 'committed') }
    const text = JSON.stringify(checkpoint)
    if (text === JSON.stringify(this.#status.reports.checkpointOf(pass.link.id, id))) return
    // With no open transaction, and the same offsets before and after, the ends belong to these offsets.
    if (JSON.stringify(await endsOf(source, written, 'uncommitted')) !== JSON.stringify(checkpoint.ends)) return
    // Unlike the admin client, a consumer waits for a commit whose markers are still being written.
    await using consumer = source.consumer({ groupId: id })
    const stable = (await consumer.committed(offsets)).filter((entry) => entry !== null)
    if (textOf(stable) !== checkpoint.offsets) return
    // A failover would abort the input that the application has read, if its commit markers are not copied yet.
    const copied = await endsOf(pass.world.local, offsets, 'committed')
    if (offsets.some((entry) => copied[nameOf(entry)]! < entry.offset)) return
    await this.#status.write(checkpointKey(pass.link.id, id), checkpoint)
  }
}

/** Resolves to why the application must not continue after the failover, or null. `pending` until its topics stop. */
export async function checkFailover(
  world: MirrorWorld,
  status: StatusTopic,
  linkId: string,
  id: string,
): Promise<{ readonly reason: string | null } | 'pending'> {
  const entries = await unlessUnreadable(new ManifestStore(world.local, id).read())
  const manifest = entries?.manifest ?? null
  if (manifest === null) return { reason: 'the failover could not read its manifest' }
  if (manifest.parts.length + manifest.outputs.length === 0) return { reason: null }
  const stateOf = (topic: string): MirrorTopicState | null => {
    const state = configsOf(world).topicStates.get(topic)
    return state?.linkId === linkId ? state : null
  }
  const written = writtenTopics(id, manifest).filter((topic) => stateOf(topic) !== null)
  if (written.some((topic) => stateOf(topic)!.stoppedAt === undefined)) return 'pending'
  await status.catchUp()
  const { offsets, ends }: Checkpoint = status.reports.checkpointOf(linkId, id) ?? { offsets: textOf([]), ends: {} }
  const stops = new Map(
    written.flatMap((topic) => stateOf(topic)!.stoppedAt!.map((end, partition) => [nameOf({ topic, partition }), end])),
  )
  const committed = await world.local.admin().groups.committed(id, { isShareGroup: false })
  const isAtCheckpoint =
    textOf(committed.filter(({ topic }) => stateOf(topic) !== null)) === offsets &&
    [...stops.keys(), ...Object.keys(ends)].every((name) => (stops.get(name) ?? 0) === (ends[name] ?? 0))
  if (!isAtCheckpoint) return { reason: 'at the failover, its offsets and topics were not copied to the same point' }
  const gap = status.reports
    .ofPartitions(linkId)
    .values()
    .find(({ topic, gap }) => gap !== null && written.includes(topic) && !manifest.outputs.includes(topic))
  return { reason: gap === undefined ? null : `${gap.topic} was not mirrored completely: ${gap.gap}` }
}

function textOf(offsets: readonly Offset[]): string {
  return JSON.stringify(offsets.map((entry) => `${nameOf(entry)} ${entry.offset} ${entry.metadata ?? ''}`).sort())
}
