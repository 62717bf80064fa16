/** `ottla streams`: recomputes applications and persistent queries. `reset` is kafka-streams-application-reset. */

import { type Kafka, type ResetTarget } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import {
  describePendingRebuild,
  describeRepeatingGroups,
  describeStopped,
  executeRebuild,
  findApplications,
  findHarmedGroups,
  followRebuild,
  isStart,
  ManifestStore,
  memberHosts,
  planRebuild,
  type RebuildPlan,
  type RebuildSubject,
  subjectOf,
} from '@ottla/platform'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { collect } from '../input/collect.ts'
import { POSITION_HELP, parsePosition } from '../input/offset-position.ts'
import { type ConfirmOptions, confirmChange } from '../output/confirm.ts'
import { ALLOW_INEXACT, checkImpact, type ImpactOptions } from '../output/impact.ts'
import { addOutputOptions, type OutputOptions, print, printNote, printRows } from '../output/print.ts'
import { Progress } from '../output/progress.ts'
import { withTopicSuggestions } from '../output/suggest.ts'
import { type TopicOptions, undeclaredSubject } from '../streams/application-topics.ts'
import { printResetPlan } from './group.ts'

interface RebuildOptions extends ClusterOptions, TopicOptions, ConfirmOptions, ImpactOptions {
  readonly to?: string
  readonly clearOutputs?: boolean
  readonly allowReprocessing?: boolean
  readonly registry?: string
  /** Default: only if instances were running. */
  readonly wait?: boolean
}

const REBUILD_HELP = `
Running instances pause, and continue by themselves. To deploy an incompatible version, stop them first.
The topic options are for applications without a manifest, and may be repeated.

Example:
  ottla streams rebuild order-counter --dry-run`

const RESET_HELP = `
Stop all instances first. Tables are always read from their start. Each topic option may be repeated.

Example:
  ottla streams reset order-counter --to @-1d --dry-run`

export function streams(command: Command): void {
  command.description('lists, rebuilds and resets Streams applications and persistent queries')
  addOutputOptions(addClusterOptions(command.command('ls').alias('list')))
    .description('lists the applications and queries that have a manifest')
    .addHelpText('after', '\nExample:\n  ottla streams ls -o json')
    .action((options: ClusterOptions & OutputOptions) => withKafka(options, (kafka) => list(kafka, options)))
  const rebuild = command
    .command('rebuild')
    .description("recomputes an application's state and results from its inputs")
  addRebuildOptions(rebuild, true)
    .option('--wait', 'show the progress even if no instance is running yet')
    .option('--no-wait', 'exit as soon as the application may start')
    .addHelpText('after', REBUILD_HELP)
  const reset = command
    .command('reset')
    .description("deletes a stopped application's state, and replays its input from a position")
  addRebuildOptions(reset.option('--to <position>', POSITION_HELP, 'start'), false).addHelpText('after', RESET_HELP)
  addClusterOptions(command.command('accept').argument('<application-id>'))
    .description('lets an application that a restore or a failover has stopped continue with inexact results')
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText('after', '\nExample:\n  ottla streams accept order-counter --yes')
    .action((id: string, options: ClusterOptions & ConfirmOptions) =>
      withKafka(options, (kafka) => accept(kafka, id, options)),
    )
}

function addRebuildOptions(command: Command, mayRun: boolean): Command {
  return addClusterOptions(command.argument('<application-id>'))
    .option(
      '--clear-outputs',
      'replace the contents of the output topics too, and rebuild the applications that read them',
    )
    .option('--allow-reprocessing', 'continue even if consumer groups will process the results again')
    .option(...ALLOW_INEXACT)
    .option('-r, --registry <url>', 'Schema Registry URL, if the state has schemas (default: as for produce)')
    .option('--input-topic <name>', 'an input that is read as a stream', collect, [])
    .option('--table-topic <name>', 'an input that is read as a table', collect, [])
    .option(
      '--intermediate-topic <name>',
      'skip to the end of this topic, which the application writes and reads back',
      collect,
      [],
    )
    .option('--internal-topic <name>', "delete this topic as one of the application's internal topics", collect, [])
    .option('--keep-topic <name>', 'keep this topic even though it looks like an internal topic', collect, [])
    .option('--dry-run', 'show the changes without applying them')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (id: string, options: RebuildOptions) => {
      const from = parsePosition(options.to ?? 'start', Date.now())
      await withKafka(options, (kafka) => withTopicSuggestions(kafka, () => run(kafka, id, { from, mayRun }, options)))
    })
}

async function list(kafka: Kafka, { output }: OutputOptions): Promise<void> {
  const { declared, undeclared } = await findApplications(kafka)
  const rows = declared.map(({ id, manifest: { inputs, parts, outputs }, rebuild, inexact }) => ({
    application: id,
    inputs: inputs.map(({ topic, roles }) => `${topic} (${roles.join(', ')})`),
    stores: parts.flatMap(({ type, name }) => (type === 'store' ? name : [])),
    outputs,
    isRebuilding: rebuild !== null,
    inexact,
  }))
  printRows(rows, output, {
    APPLICATION: (row) => row.application,
    INPUTS: (row) => row.inputs,
    STORES: (row) => row.stores.length,
    OUTPUTS: (row) => row.outputs,
  })
  for (const { id, rebuild } of declared) {
    if (rebuild !== null) printNote(describePendingRebuild(id, rebuild))
  }
  for (const line of describeStopped({ declared, undeclared })) printNote(line)
  if (undeclared.length > 0) printNote(`Without a readable manifest: ${undeclared.map(({ id }) => id).join(', ')}`)
}

async function accept(kafka: Kafka, id: string, options: ConfirmOptions): Promise<void> {
  const store = new ManifestStore(kafka, id)
  if ((await store.read()).inexact === null) {
    throw new CliError(`no restore or failover has stopped ${id}. List the applications with \`ottla streams ls\``)
  }
  const effect = `The results of ${id} may lack records, or count them twice, until a rebuild`
  if (!(await confirmChange(effect, options))) return
  await store.write('inexact', null)
  print(`${id} continues when it runs\n`)
}

async function run(
  kafka: Kafka,
  id: string,
  { from, mayRun }: { readonly from: ResetTarget; readonly mayRun: boolean },
  options: RebuildOptions,
): Promise<void> {
  const { manifest, inexact } = await new ManifestStore(kafka, id).read()
  const hosts = [...new Set(await memberHosts(kafka, id))]
  if (hosts.length > 0 && !(mayRun && manifest !== null)) {
    throw new CliError(
      `cannot reset ${id}: it has active members on ${hosts.join(', ')}. Stop them, or wait for the session timeout of a killed instance`,
    )
  }
  const subject =
    manifest === null
      ? await undeclaredSubject(kafka, id, options, !isStart(from))
      : withOverrides(subjectOf(id, manifest), options)
  await kafka.admin().topics.describe([...options.inputTopic, ...options.tableTopic, ...options.intermediateTopic])
  const clearsOutputs = options.clearOutputs === true
  const plan = await planRebuild(kafka, subject, { from, clearsOutputs })
  for (const application of plan.applications) {
    if (plan.applications.length > 1) print(`${application.id}:\n`)
    printResetPlan(application.offsets)
    for (const topic of application.internalTopics) print(`delete ${topic}\n`)
  }
  // A running instance keeps its schemas, and would not register them again.
  const hasSchemas =
    hosts.length === 0 && manifest?.parts.some((part) => `${part.keyFormat} ${part.valueFormat}`.includes(' schema'))
  const deleteSubjects = hasSchemas
    ? await (await import('../streams/subjects.ts')).planSubjectDeletion(kafka, subject, options)
    : async () => {}
  const alternative = inexact === null ? '' : `To keep its inexact results instead, run \`ottla streams accept ${id}\``
  checkImpact(
    plan,
    options,
    plan.needsClearedOutputs ? 'With --clear-outputs, the applications downstream are rebuilt too' : alternative,
  )
  const repeats = await checkRepeatingGroups(kafka, plan, inexact !== null, options)
  const ids = plan.applications.map((application) => application.id).join(', ')
  if (!(await confirmChange(`This deletes the state of ${ids} and moves the offsets${repeats}`, options))) return
  const wereRunning = await Promise.all(
    plan.applications.map(async (application) => (await memberHosts(kafka, application.id)).length > 0),
  )
  await executeRebuild(kafka, plan, deleteSubjects).catch((error: unknown) => {
    printNote('The command has not finished. Run it again before you start the application.')
    throw error
  })
  if (manifest === null) printNote('A Java application must also delete its local state with KafkaStreams.cleanUp().')
  for (const [index, application] of plan.applications.entries()) {
    if (manifest !== null && mayRun && (options.wait ?? wereRunning[index])) await showProgress(kafka, application)
    else print(`${application.id} is reset, and recomputes its results when it runs\n`)
  }
}

/** Resolves to what the confirmation must add. For inexact results, the user's answer can replace the option. */
async function checkRepeatingGroups(
  kafka: Kafka,
  { repeatingGroups }: RebuildPlan,
  isInexact: boolean,
  { allowReprocessing, yes }: RebuildOptions,
): Promise<string> {
  if (repeatingGroups.length === 0) return ''
  if (allowReprocessing !== true && (!isInexact || yes === true)) {
    const harmed = await findHarmedGroups(kafka, repeatingGroups, isInexact)
    if (harmed.length > 0) {
      throw new CliError(
        `nothing was changed, because ${describeRepeatingGroups(harmed)}. If they tolerate that, add --allow-reprocessing. Otherwise, compute the results under another application id, with other outputs`,
      )
    }
  }
  const effect = describeRepeatingGroups(repeatingGroups)
  printNote(`warning: ${effect}`)
  return `, and ${effect}`
}

/** The topic options override the manifest where it cannot know, such as a table that a custom processor keeps. */
function withOverrides(subject: RebuildSubject, options: TopicOptions): RebuildSubject {
  const { inputTopic, tableTopic, intermediateTopic, keepTopic } = options
  const own = keepTopic.find((topic) => subject.internalTopics.includes(topic))
  if (own !== undefined) throw new CliError(`cannot keep ${own}: its records would be counted twice`, { exitCode: 2 })
  return {
    ...subject,
    inputs: subject.inputs.map((input) => (tableTopic.includes(input.topic) ? { ...input, roles: ['table'] } : input)),
    intermediateTopics: [
      ...subject.intermediateTopics.filter((topic) => !inputTopic.includes(topic)),
      ...intermediateTopic,
    ],
  }
}

async function showProgress(kafka: Kafka, application: RebuildPlan['applications'][number]): Promise<void> {
  printNote(`${application.id} is recomputing its results, and continues if you interrupt this command.`)
  const progress = new Progress(application.id, Number.POSITIVE_INFINITY)
  await followRebuild(kafka, application, ({ done, total }) => {
    progress.done = done
    progress.revise(total)
  }).finally(() => progress.end())
  print(`${application.id} is rebuilt\n`)
}
