/** Finds the Streams applications and SQL queries of a cluster, and follows their outputs to those downstream. */
import { forEachConcurrently } from '@ottla/base'
import { isSqlGroup } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import {
  couldBeInternal,
  describeInexact,
  type Manifest,
  ManifestStore,
  manifestTopic,
  memberHosts,
  type PendingRebuild,
  reportTopic,
  unlessUnreadable,
} from './manifest.ts'

const CONCURRENCY = 8

export interface Application {
  readonly id: string
  readonly manifest: Manifest
  readonly rebuild: PendingRebuild | null
  readonly inexact: string | null
}

/** A group that has internal topics but no readable manifest, such as a Java application. */
export interface UndeclaredApplication {
  readonly id: string
  /** The topics for which it has offsets. null if the user may not see them. */
  readonly topics: readonly string[] | null
}

export interface Applications {
  readonly declared: readonly Application[]
  readonly undeclared: readonly UndeclaredApplication[]
}

/** What a change would do to applications. Each entry is a sentence without its period. */
export interface Impact {
  readonly effects: readonly string[]
  /** The reasons why a result would or might be wrong. A tool refuses the change unless the user insists. */
  readonly problems: readonly string[]
}

/** Finds only what the user's ACLs reveal. */
export async function findApplications(kafka: Kafka): Promise<Applications> {
  const { topics, groups } = kafka.admin()
  const names = (await topics.list({ internal: true })).map(({ name }) => name)
  const declared: Application[] = []
  await forEachConcurrently(ownersBySuffix(names, manifestTopic('')), CONCURRENCY, async (id) => {
    const entries = await unlessUnreadable(new ManifestStore(kafka, id).read())
    if (entries?.manifest == null) return
    declared.push({ id, manifest: entries.manifest, rebuild: entries.rebuild, inexact: entries.inexact })
  })
  const groupIds = (await groups.list()).map(({ groupId }) => groupId)
  const owners = new Set([...ownersOfInternalTopics(names, groupIds), ...groupIds.filter(isSqlGroup)])
  const undeclared: UndeclaredApplication[] = []
  const ids = [...owners].filter((id) => !declared.some((application) => application.id === id))
  await forEachConcurrently(ids, CONCURRENCY, async (id) => {
    const offsets = await unlessUnreadable(groups.committed(id))
    undeclared.push({ id, topics: offsets && [...new Set(offsets.map(({ topic }) => topic))] })
  })
  const byId = (a: { readonly id: string }, b: { readonly id: string }): number => (a.id < b.id ? -1 : 1)
  return { declared: declared.sort(byId), undeclared: undeclared.sort(byId) }
}

/** Names the applications that a restore or a failover has stopped, each with its remedy. */
export function describeStopped({ declared }: Applications): string[] {
  return declared.flatMap(({ id, inexact }) => (inexact === null ? [] : describeInexact(id, inexact)))
}

/** The applications that have a manifest or reports among these topics, whether or not their group still exists. */
export function applicationsAmong(topics: readonly string[]): string[] {
  return [...new Set([manifestTopic(''), reportTopic('')].flatMap((suffix) => ownersBySuffix(topics, suffix)))]
}

/** Without a manifest, an internal topic belongs to the longest id that fits its name. */
export function ownersOfInternalTopics(topics: readonly string[], groupIds: readonly string[]): Set<string> {
  const longestFirst = [...applicationsAmong(topics), ...groupIds].sort((a, b) => b.length - a.length)
  return new Set(topics.flatMap((name) => longestFirst.find((id) => couldBeInternal(name, id)) ?? []))
}

function ownersBySuffix(topics: readonly string[], suffix: string): string[] {
  return topics.flatMap((name) => (name.endsWith(suffix) ? name.slice(0, -suffix.length) : []))
}

/** The applications that read a topic. One without members or offsets has been retired, and only left its topics. */
export async function readersOf(kafka: Kafka, { declared }: Applications, topic: string): Promise<Application[]> {
  const readers: Application[] = []
  for (const application of declared.filter(({ manifest }) => manifest.inputs.some((input) => input.topic === topic))) {
    const offsets = await unlessUnreadable(kafka.admin().groups.committed(application.id))
    if (offsets?.length !== 0 || (await memberHosts(kafka, application.id)).length > 0) readers.push(application)
  }
  return readers
}

/** The impact of a change to a topic on the applications that declare nothing. */
export function undeclaredReaders({ undeclared }: Applications, topic: string, except: readonly string[] = []): Impact {
  const others = undeclared.filter(({ id }) => !except.includes(id))
  return {
    effects: others.flatMap(({ id, topics }) =>
      topics === null ? `${id} was not checked, because you may not describe its group` : [],
    ),
    problems: others.flatMap(({ id, topics }) =>
      topics?.includes(topic) === true
        ? `${id} reads ${topic} and may have state, but has no manifest that you can read`
        : [],
    ),
  }
}

/**
 * The impact on other applications if these topics receive their records again. `except` are being rebuilt.
 * The result's `topics` include the outputs to which the repeats spread.
 */
export async function impactOfRepeats(
  kafka: Kafka,
  applications: Applications,
  repeated: readonly string[],
  except: readonly string[],
): Promise<Impact & { readonly topics: readonly string[] }> {
  const impacts: Impact[] = []
  const topics = new Set(repeated)
  // The iteration also visits the topics that it adds.
  for (const topic of topics) {
    impacts.push(undeclaredReaders(applications, topic, except))
    for (const { id, manifest } of await readersOf(kafka, applications, topic)) {
      if (except.includes(id)) continue
      const { roles, stores } = manifest.inputs.find((input) => input.topic === topic)!
      if (roles.includes('stream') && stores.length > 0) {
        impacts.push({
          effects: [],
          problems: [`${id} would count the records of ${topic} twice, in ${storeNames(stores)}`],
        })
        continue
      }
      const effect = roles.includes('stream')
        ? `${id} processes the records of ${topic} again`
        : `${id} sees the rows of ${topic} change until they are final again`
      impacts.push({ effects: [effect], problems: [] })
      for (const output of manifest.outputs) topics.add(output)
    }
  }
  return { ...combine(impacts), topics: [...topics] }
}

export function combine(impacts: readonly Impact[]): Impact {
  return {
    effects: [...new Set(impacts.flatMap(({ effects }) => effects))],
    problems: [...new Set(impacts.flatMap(({ problems }) => problems))],
  }
}

export function storeNames(stores: readonly string[]): string {
  return `${stores.length === 1 ? 'store' : 'stores'} ${stores.join(', ')}`
}
