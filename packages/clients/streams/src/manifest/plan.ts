// Compares a topology with the recorded manifest, and decides under which names and partition counts it runs.
import { maxOf, minOf, pushAll } from '@ottla/base/arrays'
import type { TopicInfo } from '@ottla/client'
import {
  type Manifest,
  type ManifestEntries,
  type ManifestInput,
  type ManifestPart,
  type PartName,
  partTopic,
} from '@ottla/platform/manifest'
import { subtopologiesOf } from '../cluster/streams-group.ts'
import type { Topology } from '../topology/topology.ts'
import type { ClusterState } from './cluster-state.ts'
import { checksum, type Declaration, type DeclaredInput, type DeclaredPart, declarationOf } from './declaration.ts'
import * as differences from './differences.ts'
import { matchParts } from './matching.ts'
import { type PartitionPlan, planPartitions } from './partitions.ts'

export interface PlanRequest {
  readonly applicationId: string
  readonly topology: Topology
  readonly inputs: ReadonlyMap<string, TopicInfo>
  readonly recorded: ManifestEntries
  readonly cluster: ClusterState
  readonly acceptChanges: readonly string[]
  readonly deadLetterTopic?: string | undefined
}

export interface InternalTopic {
  readonly name: string
  readonly partitions: number
  readonly configs: Readonly<Record<string, string>>
  /** The configs that this version has changed. */
  readonly changedConfigs: Readonly<Record<string, string>>
}

export interface DeploymentPlan {
  readonly manifest: Manifest
  /** With the names under which its stores and repartition topics are stored. */
  readonly topology: Topology
  readonly subtopologies: ReturnType<typeof subtopologiesOf>
  readonly topics: readonly InternalTopic[]
}

/** Rejects with IncompatibleChangeError unless all differences are accepted. Changes nothing. */
export async function planDeployment(request: PlanRequest): Promise<DeploymentPlan> {
  const { applicationId, topology, recorded, cluster } = request
  const declaration = declarationOf(topology)
  const own = declaration.parts.map(({ type, name }) => ({ type, storedName: name }))
  await cluster.describe([...own, ...(recorded.manifest?.parts ?? [])].map((part) => partTopic(applicationId, part)))
  const previous = recorded.manifest === null ? await adopt(declaration, request) : previousOf(recorded.manifest)
  return await new Planner(request, declaration, previous).plan()
}

interface Previous extends Pick<Manifest, 'parts' | 'retired' | 'isReset'> {
  readonly inputs: readonly (Pick<ManifestInput, 'topic' | 'topicId' | 'partitions'> & Partial<ManifestInput>)[]
  /** True if there is no state that a store could fall behind. */
  readonly isFresh: boolean
}

function previousOf(manifest: Manifest): Previous {
  if (!manifest.isReset) return { ...manifest, isFresh: false }
  const inputs = manifest.inputs.map(({ topic, topicId, partitions }) => ({ topic, topicId, partitions }))
  return { inputs, parts: [], retired: [], isReset: true, isFresh: true }
}

/** An application without a manifest is taken to have run this topology, as far as its topics agree. */
async function adopt(declaration: Declaration, { applicationId, inputs, cluster }: PlanRequest): Promise<Previous> {
  const parts: (ManifestPart & DeclaredPart)[] = []
  for (const part of declaration.parts) {
    const stored = { ...part, storedName: part.name }
    const partitions = await cluster.partitionCount(partTopic(applicationId, stored))
    if (partitions !== null) parts.push({ ...stored, partitions })
  }
  const counts = new Map(parts.flatMap(({ type, name, partitions }) => (type === 'store' ? [] : [[name, partitions]])))
  // Offsets without any internal topic were set by hand, to choose where a new application starts.
  const isFresh = !(await cluster.hasOffsets()) || (parts.length === 0 && !(await cluster.hasInternalTopics()))
  const adopted = Array.from(inputs.values(), ({ name: topic, id: topicId, partitions }) => {
    // A changelog has a partition for each task, so one with fewer than its input predates that input's growth.
    const stores = parts.filter(({ type, sourceTopics }) => type === 'store' && sourceTopics.includes(topic))
    const count = Math.min(partitions.length, minOf(stores.map((store) => store.partitions)))
    counts.set(topic, count)
    return { topic, topicId, partitions: count, ...(!isFresh && { startOffsets: [] }) }
  })
  return {
    inputs: adopted,
    parts: parts.map((part) =>
      part.type === 'store' ? { ...part, partitions: keyPartitions(part, counts) || part.partitions } : part,
    ),
    retired: [],
    isReset: false,
    isFresh,
  }
}

function keyPartitions({ type, name, sourceTopics }: DeclaredPart, counts: ReadonlyMap<string, number>): number {
  const topics = type === 'store' ? sourceTopics : [name]
  return Math.max(0, maxOf(topics.map((topic) => counts.get(topic) ?? 0)))
}

class Planner {
  readonly #request: PlanRequest
  readonly #declaration: Declaration
  readonly #previous: Previous
  readonly #matches: Map<DeclaredPart, ManifestPart>
  readonly #partitions: PartitionPlan
  readonly #differences: differences.Difference[] = []
  readonly #grownInputs = new Set<string>()

  constructor(request: PlanRequest, declaration: Declaration, previous: Previous) {
    const { applicationId, topology, inputs } = request
    this.#request = request
    this.#declaration = declaration
    this.#previous = previous
    this.#matches = matchParts(declaration.parts, previous.parts)
    this.#partitions = planPartitions(
      applicationId,
      topology,
      new Map(Array.from(inputs, ([topic, { partitions }]) => [topic, partitions.length])),
      new Map(
        [...this.#matches].flatMap(([{ type, name }, old]) => (type === 'store' ? [] : [[name, old.partitions]])),
      ),
    )
  }

  async plan(): Promise<DeploymentPlan> {
    const { applicationId, acceptChanges } = this.#request
    const inputs = await Promise.all(this.#declaration.inputs.map((input) => this.#planInput(input)))
    await this.#checkOffsets()
    const continued = new Map<DeclaredPart, ManifestPart>()
    for (const part of this.#declaration.parts) {
      const isContinued = part.type === 'store' ? await this.#checkStore(part) : await this.#checkRepartition(part)
      if (isContinued) continued.set(part, this.#matches.get(part)!)
    }
    const dropped = this.#previous.parts.filter((old) => ![...continued.values()].includes(old))
    for (const old of dropped.filter((part) => this.#feedsRemainingSteps(part))) await this.#checkDrained(old)
    const refused = this.#differences.filter(({ id, outcome }) => outcome === null || !acceptChanges.includes(id))
    if (refused.length > 0) throw new differences.IncompatibleChangeError(applicationId, refused)
    const retired = [...this.#previous.retired, ...dropped].map(({ type, storedName }) => ({ type, storedName }))
    const parts = await this.#nameParts(continued, retired)
    const { outputs, hasDynamicOutputs } = this.#declaration
    const { layout, ...running } = await this.#planTopics(parts, continued)
    const { recorded, deadLetterTopic = [] } = this.#request
    const deadLetterTopics = [...new Set([recorded.manifest?.deadLetterTopics ?? [], deadLetterTopic].flat())]
    return {
      ...running,
      manifest: {
        ...(deadLetterTopics.length > 0 && { deadLetterTopics }),
        version: 1,
        layout,
        inputs,
        outputs,
        hasDynamicOutputs,
        parts,
        retired,
        isReset: false,
      },
    }
  }

  async #planInput(input: DeclaredInput): Promise<ManifestInput> {
    const { topic, keyedStores } = input
    const { id: topicId, partitions } = this.#request.inputs.get(topic)!
    const old = this.#previous.inputs.find((other) => other.topic === topic)
    let first = old?.topicId === topicId ? old.partitions : partitions.length
    if (first !== partitions.length && keyedStores.length > 0) {
      this.#differences.push(differences.grownInput(input, first, partitions.length))
      this.#grownInputs.add(topic)
      first = partitions.length
    }
    const startOffsets = old?.startOffsets ?? (await this.#startOffsets(topic))
    return { ...input, topicId, partitions: first, startOffsets }
  }

  async #startOffsets(topic: string): Promise<number[]> {
    const ranges = await this.#request.cluster.ranges(topic)
    return ranges.toSorted((a, b) => a.partition - b.partition).map(({ from }) => from)
  }

  async #checkOffsets(): Promise<void> {
    const { applicationId, recorded, inputs, cluster } = this.#request
    if (!recorded.hasCommitted || this.#previous.isFresh || (await cluster.hasOffsets())) return
    // Deleting an input deletes its offsets too, but its successor has only new records.
    const isAffected = this.#previous.inputs.some(
      ({ topic, topicId, stores = [] }) => stores.length > 0 && inputs.get(topic)?.id === topicId,
    )
    if (isAffected) this.#differences.push(differences.lostOffsets(applicationId))
  }

  /** Resolves to true if the part continues its match. */
  async #checkRepartition(part: DeclaredPart): Promise<boolean> {
    const old = this.#matches.get(part)
    if (old?.partitions !== this.#partitions.topics.get(part.name)) return false
    if (!differences.canReadRecords(part, old!)) await this.#checkDrained(old!)
    return true
  }

  async #checkStore(part: DeclaredPart): Promise<boolean> {
    const { applicationId, cluster } = this.#request
    const { topics } = this.#partitions
    const counts = part.sourceTopics.map((topic) => [topic, topics.get(topic)!] as const)
    if (counts.some(([, count]) => count !== counts[0]![1])) {
      this.#differences.push(differences.unevenSources(part, counts))
    }
    const old = this.#matches.get(part)
    const topic = old && partTopic(applicationId, old)
    if (topic === undefined || (await cluster.partitionCount(topic)) === null) {
      const isExpected = part.mayBeMissing && this.#request.recorded.manifest === null
      if (!isExpected && !this.#previous.isFresh && (await cluster.hasProgress(part.inputTopics))) {
        const matched = [...this.#matches.values()]
        const candidates = this.#previous.parts.filter(
          (p) => p.type === 'store' && p.isGenerated && !matched.includes(p),
        )
        this.#differences.push(topic ? differences.lostStore(part, topic) : differences.addedStore(part, candidates))
      }
      return old !== undefined
    }
    const sources = part.sources.map((source) => this.#recordedNameOf(source)).sort()
    const isMoved = part.sourceTopics.some((source) => this.#grownInputs.has(source))
    // Without a manifest, only the changelog shows that the store once had more tasks.
    const found = (await cluster.partitionCount(topic))!
    const hadMoreTasks = this.#request.recorded.manifest === null && found > this.#partitions.tasks(part.name)
    const changes = differences.changesOfStore(
      { ...part, sources, partitions: keyPartitions(part, topics) },
      hadMoreTasks ? { ...old!, partitions: found } : old!,
      isMoved,
    )
    pushAll(this.#differences, changes)
    return !changes.some(({ startsEmpty }) => startsEmpty)
  }

  #recordedNameOf(source: string): string {
    const part = this.#declaration.parts.find(({ type, name }) => type === 'repartition' && name === source)
    // A new topic may have the generated name of an old one.
    return part === undefined ? source : (this.#matches.get(part)?.name ?? `${source} (new)`)
  }

  /** False if the steps behind a repartition topic were removed with it, so that nothing misses its records. */
  #feedsRemainingSteps({ type, name, outputs }: ManifestPart): boolean {
    if (type === 'store') return false
    if (outputs.length > 0) return outputs.some((output) => this.#declaration.outputs.includes(output))
    const stores = this.#previous.parts.filter(({ sources }) => sources.includes(name))
    return stores.length === 0 || stores.some((store) => [...this.#matches.values()].includes(store))
  }

  async #checkDrained(old: ManifestPart): Promise<void> {
    const { applicationId, cluster } = this.#request
    const topic = partTopic(applicationId, old)
    // Waiting for running instances to stop would postpone the refusal until none is left.
    if ((await cluster.hasMembers()) || (await cluster.hasUnprocessedRecords(topic))) {
      this.#differences.push(differences.undrainedTopic(old, topic))
    }
  }

  /** A new part is stored under its own name, unless another part has left records there. */
  async #nameParts(
    continued: ReadonlyMap<DeclaredPart, ManifestPart>,
    retired: readonly PartName[],
  ): Promise<ManifestPart[]> {
    const { applicationId, cluster } = this.#request
    const taken = new Set([...continued.values(), ...retired].map((part) => partTopic(applicationId, part)))
    const freeName = async ({ type, name }: DeclaredPart): Promise<string> => {
      for (let number = 1; ; number++) {
        const storedName = number === 1 ? name : `${number}.${name}`
        const topic = partTopic(applicationId, { type, storedName })
        // After a reset, a broker may still list the deleted topics.
        if (!taken.has(topic) && (this.#previous.isReset || !(await cluster.hasRecords(topic)))) return storedName
      }
    }
    const parts: ManifestPart[] = []
    for (const part of this.#declaration.parts) {
      const { sourceTopics: _sources, inputTopics: _inputs, mayBeMissing: _mayBeMissing, ...declared } = part
      const storedName = continued.get(part)?.storedName ?? (await freeName(part))
      parts.push({ ...declared, storedName, partitions: keyPartitions(part, this.#partitions.topics) })
    }
    return parts
  }

  async #planTopics(parts: readonly ManifestPart[], continued: ReadonlyMap<DeclaredPart, ManifestPart>) {
    const { applicationId, cluster } = this.#request
    const topology = this.#request.topology.withStoredParts(parts)
    const topics: InternalTopic[] = []
    /** A changelog cannot shrink with the number of tasks, and a broker would reject it if it knew. */
    const oversized = new Set<string>()
    for (const [index, part] of parts.entries()) {
      const name = partTopic(applicationId, part)
      const old = continued.get(this.#declaration.parts[index]!)
      const needed = part.type === 'store' ? this.#partitions.tasks(part.name) : part.partitions
      const existing = part.type === 'store' && old !== undefined ? ((await cluster.partitionCount(name)) ?? 0) : 0
      if (existing > needed) oversized.add(name)
      const changed = Object.entries(part.configs).filter(([key, value]) => old && old.configs[key] !== value)
      topics.push({
        name,
        partitions: Math.max(needed, existing),
        configs: part.configs,
        changedConfigs: Object.fromEntries(changed),
      })
    }
    const pinned = this.#partitions.isPinned ? this.#partitions.topics : null
    const subtopologies = subtopologiesOf(applicationId, topology, pinned).map((subtopology) => ({
      ...subtopology,
      stateChangelogTopics: subtopology.stateChangelogTopics.filter(({ name }) => !oversized.has(name)),
    }))
    // Instances notice the new topics of a pattern at different times, which a classic group tolerates.
    const shared = topology.hasPatterns
      ? subtopologies.map(({ sourceTopics: _topics, copartitionGroups: _groups, ...rest }) => rest)
      : subtopologies
    return { topology, subtopologies, topics, layout: checksum(shared) }
  }
}
