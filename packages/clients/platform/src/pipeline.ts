/** Follows a source's topics through queries and applications to the sinks, and reports each part's state and delay. */
import { Pattern } from '@ottla/base/pattern'
import { isSqlGroup, SQL_COMMANDS_TOPIC, TABLES_TOPIC } from '@ottla/base/system-topics'
import { type Kafka, KafkaError } from '@ottla/client'
import type { ConnectResponses } from '@ottla/client/connect-rest'
import * as v from 'valibot'
import { type Application, type Applications, findApplications, readersOf } from './applications/applications.ts'
import { describeInexact, memberHosts, unlessUnreadable } from './applications/manifest.ts'
import { describeOutOfRange } from './group-lag.ts'
import { TopicStore } from './store/topic-store.ts'
import { readTableDescriptors } from './table-descriptors.ts'

type Connector = ConnectResponses['expanded'][string]

const namedTopic = v.object({ topic: v.string() })
/** An entry of the SQL server's command topic that has run `create ... as select`. */
const createdQuery = v.object({
  command: v.object({
    type: v.literal('create'),
    query: v.object({ applicationId: v.string(), sources: v.array(namedTopic), sink: namedTopic }),
  }),
})

/** An entry that starts, pauses or resumes queries. */
const stateChange = v.object({
  command: v.union([
    v.object({ query: v.object({ id: v.string(), applicationId: v.string(), isPaused: v.optional(v.boolean()) }) }),
    v.object({ type: v.picklist(['pause', 'resume']), ids: v.array(v.string()) }),
  ]),
})

type LoggedQuery = v.InferOutput<typeof createdQuery>['command']['query']

export interface PipelinePart {
  readonly name: string
  readonly type: 'source' | 'query' | 'application' | 'sink'
  /** The topics of the pipeline that it reads. */
  readonly inputs: readonly string[]
  readonly outputs: readonly string[]
  /** Why the part is stopped or waiting, or what could not be checked. null if it is running. */
  readonly problem: string | null
  /**
   * The age of the oldest record that has not yet passed this part, by its committed offsets and those before it. null
   * if it is unknown, as it is behind a source that has a problem.
   */
  readonly delayMs: number | null
}

/** `topics` are those that the connector `source` has written. Each part follows one that it reads from. */
export async function describePipeline(
  kafka: Kafka,
  source: string,
  topics: readonly string[],
  connectors: ConnectResponses['expanded'],
): Promise<PipelinePart[]> {
  const applications = await findApplications(kafka)
  const sourceProblem = connectorProblem(connectors[source]!)
  const delayMs = sourceProblem === null ? 0 : null
  const described = await readTableDescriptors(kafka)
  const descriptors = [...(described ?? [])]
  const tables = descriptors.flatMap(([topic, { connector }]) => (connector === source ? topic : []))
  const outputs = tables.length > 0 ? tables : topics
  const parts: PipelinePart[] = [{ name: source, type: 'source', inputs: [], outputs, problem: sourceProblem, delayMs }]
  const commands = await readSqlCommands(kafka)
  const logged = commands && findEndedQueries(commands, applications)
  const paused = findPausedQueries(commands)
  const ended = logged ?? []
  const { reached, readers } = await follow(kafka, [...outputs, ...topics], applications, ended)
  for (const { id, manifest, inexact } of readers) {
    const problem = inexact === null ? await stopReasonOf(kafka, id, paused) : describeInexact(id, inexact)
    parts.push({
      name: id,
      type: isSqlGroup(id) ? 'query' : 'application',
      inputs: manifest.inputs.map(({ topic }) => topic).filter((topic) => reached.has(topic)),
      outputs: manifest.outputs,
      ...(await progressOf(kafka, id, problem)),
    })
  }
  for (const { id, topics: read } of applications.undeclared) {
    const inputs = read?.filter((topic) => reached.has(topic)) ?? []
    if (read !== null && inputs.length === 0) continue
    const unknown = 'you cannot read its manifest, so the pipeline may have further parts'
    parts.push({ name: id, type: 'application', inputs, outputs: [], problem: unknown, delayMs: null })
  }
  for (const [name, connector] of Object.entries(connectors)) {
    const { config } = connector.info
    const inputs = connector.status.type === 'sink' ? [...reached].filter(subscriptionOf(config)) : []
    if (inputs.length === 0) continue
    const groupId = config['consumer.override.group.id'] ?? `connect-${name}`
    parts.push({
      name,
      type: 'sink',
      inputs,
      outputs: [],
      ...(await progressOf(kafka, groupId, connectorProblem(connector))),
    })
  }
  const abandoned = topics.filter((topic) => tables.length > 0 && !descriptors.some(([name]) => name === topic))
  const staleReasons = new Map(abandoned.map((topic) => [topic, `${source} no longer captures topic ${topic}`]))
  for (const { topic } of ended.map(({ sink }) => sink).filter(({ topic }) => !outputs.includes(topic))) {
    staleReasons.set(topic, `no query writes topic ${topic} any more`)
  }
  const checked = parts.map((part) => {
    const [reason] = part.inputs.flatMap((input) => staleReasons.get(input) ?? [])
    return reason === undefined ? part : { ...part, problem: part.problem ?? reason, delayMs: null }
  })
  const known = [...reached, ...descriptors.map(([topic]) => topic)]
  const suspects = logged === null ? readersOfUnknown(known, applications, connectors) : []
  checked[0] = withUnchecked(checked[0]!, connectors[source]!, described !== null, suspects)
  return checked.map((part, index) => ({ ...part, delayMs: totalDelay(checked, index) }))
}

/** Adds to a source's problem what the user's ACLs hide, because the pipeline may have further stopped parts. */
function withUnchecked(
  source: PipelinePart,
  { info }: Connector,
  hasDescriptors: boolean,
  suspects: readonly string[],
): PipelinePart {
  const problems = source.problem === null ? [] : [source.problem]
  const add = (question: string, topic: string) =>
    problems.push(`cannot check ${question}. Grant READ on topic ${topic}`)
  const isCapture = info.config['ottla.table.mode']?.trim().toLowerCase() === 'true'
  if (isCapture && !hasDescriptors) add(`which tables ${source.name} still captures`, TABLES_TOPIC)
  const names = suspects.join(' or ')
  if (names !== '') add(`whether ${names} reads the result of a terminated query`, SQL_COMMANDS_TOPIC)
  return { ...source, problem: problems.join('; ') || null }
}

/** The sinks and applications that may read a topic which is neither `known` nor written by an application. */
function readersOfUnknown(
  known: readonly string[],
  { declared }: Applications,
  connectors: ConnectResponses['expanded'],
): string[] {
  const written = new Set([...known, ...declared.flatMap(({ manifest }) => manifest.outputs)])
  const isUnknown = (topic: string): boolean => !written.has(topic.trim())
  // A sink with a pattern has no `topics`, and may read anything.
  const sinks = Object.entries(connectors).filter(
    ([, { status, info }]) => status.type === 'sink' && (info.config['topics'] ?? '').split(',').some(isUnknown),
  )
  const applications = declared.filter(({ manifest }) => manifest.inputs.some(({ topic }) => isUnknown(topic)))
  return [...sinks.map(([name]) => name), ...applications.map(({ id }) => id)]
}

/** The topics and the applications downstream of `topics`. */
async function follow(
  kafka: Kafka,
  topics: readonly string[],
  applications: Applications,
  ended: readonly LoggedQuery[],
): Promise<{ reached: Set<string>; readers: Set<Application> }> {
  const reached = new Set(topics)
  const readers = new Set<Application>()
  // The iteration also visits the topics that it adds.
  for (const topic of reached) {
    for (const application of await readersOf(kafka, applications, topic)) {
      readers.add(application)
      for (const output of application.manifest.outputs) reached.add(output)
    }
    for (const { sources, sink } of ended) {
      if (sources.some((input) => input.topic === topic)) reached.add(sink.topic)
    }
  }
  return { reached, readers }
}

async function stopReasonOf(kafka: Kafka, id: string, paused: ReadonlySet<string>): Promise<string | null> {
  if (paused.has(id)) return 'it is paused'
  return (await memberHosts(kafka, id)).length > 0 ? null : 'it is not running'
}

/** In their order. Resolves to null if the user may not read them. */
async function readSqlCommands(kafka: Kafka): Promise<unknown[] | null> {
  const store = new TopicStore(kafka, { topic: SQL_COMMANDS_TOPIC, prefix: 'command ', parse: (json: unknown) => json })
  const commands = await unlessUnreadable(store.read())
  return commands && [...commands.values()]
}

/** By application id. A paused query stays in its group. */
function findPausedQueries(commands: readonly unknown[] | null): Set<string> {
  const queries = new Map<string, { applicationId: string; isPaused?: boolean | undefined }>()
  for (const { command } of commands?.filter((entry) => v.is(stateChange, entry)) ?? []) {
    if ('query' in command) {
      queries.set(command.query.id, command.query)
      continue
    }
    for (const query of command.ids.flatMap((id) => queries.get(id) ?? [])) query.isPaused = command.type === 'pause'
  }
  return new Set([...queries.values()].flatMap(({ applicationId, isPaused }) => (isPaused ? applicationId : [])))
}

/**
 * The last query of each result that nothing writes now. Ending a query deletes its manifest, so only the command topic
 * still links the result to its sources.
 */
function findEndedQueries(commands: readonly unknown[], { declared, undeclared }: Applications): LoggedQuery[] {
  const queries = commands.filter((entry) => v.is(createdQuery, entry)).map(({ command }) => command.query)
  const lastByResult = new Map(Array.from(queries, (query) => [query.sink.topic, query]))
  return [...lastByResult.values()].filter(
    ({ applicationId, sink }) =>
      !declared.some(({ manifest }) => manifest.outputs.includes(sink.topic)) &&
      !undeclared.some(({ id }) => id === applicationId),
  )
}

/** Results keep the timestamps of their inputs, so the delays along a path overlap instead of adding up. */
function totalDelay(parts: readonly PipelinePart[], index: number): number | null {
  const path = new Set([parts[index]!])
  let total = 0
  for (const { inputs, delayMs } of path) {
    if (delayMs === null) return null
    total = Math.max(total, delayMs)
    for (const writer of parts.filter(({ outputs }) => inputs.some((topic) => outputs.includes(topic)))) {
      path.add(writer)
    }
  }
  return total
}

function connectorProblem({ status: { connector, tasks } }: Connector): string | null {
  const all = [connector, ...tasks]
  const { state, trace } =
    all.find((part) => part.state === 'FAILED') ??
    all.find((part) => part.state !== 'RUNNING' || part.trace !== undefined) ??
    connector
  const reason = trace?.split('\n')[0]!.replace(/^\w*Error: /, '')
  if (state !== 'RUNNING') {
    return `it ${state === 'FAILED' ? 'has' : 'is'} ${state.toLowerCase()}${reason === undefined ? '' : `: ${reason}`}`
  }
  return tasks.length === 0 ? 'it has no tasks' : (reason ?? null)
}

function subscriptionOf(config: Connector['info']['config']): (topic: string) => boolean {
  const regex = config['topics.regex']?.trim()
  if (regex) return (topic) => Pattern.ofConfig(regex).matches(topic)
  return (topic) => config['topics']?.split(',').some((name) => name.trim() === topic) === true
}

/** A `problem` that is already known takes precedence over one with the group's offsets. */
async function progressOf(
  kafka: Kafka,
  groupId: string,
  problem: string | null,
): Promise<Pick<PipelinePart, 'problem' | 'delayMs'>> {
  const unknown = { problem, delayMs: null }
  try {
    const lags = await kafka.admin().groups.lag(groupId, { time: true })
    const outOfRange = describeOutOfRange(lags)
    if (outOfRange !== null) return { problem: problem ?? `it ${outOfRange.replace(/\.$/, '')}`, delayMs: null }
    if (lags.length === 0 || lags.some(({ lagMs }) => lagMs === null)) return unknown
    return { problem, delayMs: lags.reduce((longest, { lagMs }) => Math.max(longest, lagMs!), 0) }
  } catch (error) {
    if (error instanceof KafkaError) return unknown
    throw error
  }
}
