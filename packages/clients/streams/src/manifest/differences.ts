// The ways in which a version of an application can fail to match its state, and what accepting each one means.
import type { ManifestPart } from '@ottla/platform/manifest'
import { StreamsError } from '../errors.ts'
import { checksum, type DeclaredInput, type DeclaredPart } from './declaration.ts'
import { isNested } from './matching.ts'

export interface Difference {
  /** What `acceptChanges` must contain. It covers the description, so it accepts no later change. */
  readonly id: string
  readonly description: string
  /** Completes "To ...". null if the difference cannot be accepted. */
  readonly outcome: string | null
  /** True if the store gets a new, empty changelog once the difference is accepted. */
  readonly startsEmpty?: boolean
  /** A change of the code that avoids the difference. */
  readonly advice?: string
  /** True if the cause lies in the inputs, so that a rebuild alone would not help. */
  readonly survivesRebuild?: boolean
}

/** A version of an application would compute wrong results from the existing state. */
export class IncompatibleChangeError extends StreamsError {
  readonly differences: readonly Difference[]

  constructor(applicationId: string, differences: readonly Difference[]) {
    const lines = differences.map(({ id, description, outcome, advice }) =>
      [`- ${description}`, advice, outcome && `To ${outcome}, add '${id}' to \`acceptChanges\``]
        .filter(Boolean)
        .join('. '),
    )
    const remedy = `To recompute the state from the inputs, stop all instances, run \`ottla streams rebuild ${applicationId}\`, and start this version`
    super(
      'INCOMPATIBLE_CHANGE',
      [`application "${applicationId}" cannot start, because its results would be wrong:`, ...lines, remedy].join('\n'),
    )
    this.differences = differences
  }
}

const START_EMPTY = { outcome: 'start it empty', startsEmpty: true } as const
const KEEP_STATE = { outcome: 'keep its state anyway' } as const

function difference(name: string, description: string, rest: Omit<Difference, 'id' | 'description'>): Difference {
  return { id: `${name}:${checksum(description)}`, description, ...rest }
}

function list(names: readonly string[]): string {
  return names.map((name) => `"${name}"`).join(' and ')
}

/** `candidates` are the unnamed stores of the recorded version that nothing continues. */
export function addedStore({ name, kind, inputs }: DeclaredPart, candidates: readonly ManifestPart[]): Difference {
  const similar = candidates.filter((old) => old.kind === kind && old.inputs.some((input) => inputs.includes(input)))
  const names = similar.map(({ storedName }) => `\`{ store: '${storedName}' }\``).join(' or ')
  return difference(name, `store "${name}" is new, and would miss the processed records of ${list(inputs)}`, {
    ...START_EMPTY,
    ...(names !== '' && { advice: `If it continues an unnamed store, give it that store's name: ${names}` }),
  })
}

export function lostStore({ name }: DeclaredPart, topic: string): Difference {
  return difference(name, `store "${name}" has lost its changelog topic "${topic}"`, START_EMPTY)
}

export function lostOffsets(applicationId: string): Difference {
  const description = "the group's offsets have expired or were deleted, so the stores would count records twice"
  return difference(applicationId, description, { outcome: null })
}

export function grownInput(
  { topic, keyedStores }: Pick<DeclaredInput, 'topic' | 'keyedStores'>,
  before: number,
  now: number,
): Difference {
  return difference(
    topic,
    `topic "${topic}" went from ${before} to ${now} partitions, so its keys no longer match those of store ${list(keyedStores)}`,
    {
      outcome: 'continue with some keys in two partitions',
      survivesRebuild: true,
      advice: `A rebuild alone cannot undo that. First copy the topic to a new one with \`ottla copy\`, and read that. If the order of a key's records does not matter, \`repartition()\` is enough`,
    },
  )
}

export function unevenSources({ name }: DeclaredPart, counts: readonly (readonly [string, number])[]): Difference {
  const topics = counts.map(([topic, count]) => `"${topic}" has ${count}`).join(', ')
  return difference(
    name,
    `store "${name}" would split a key across tasks, because its topics have different partition counts: ${topics}`,
    { outcome: 'run it anyway', survivesRebuild: true, advice: 'Add `repartition()` before its step' },
  )
}

export function undrainedTopic({ name }: ManifestPart, topic: string): Difference {
  return difference(name, `this version would lose or misread the records that may be waiting in "${topic}"`, {
    outcome: 'start anyway',
    advice: 'Stop the previous version at a moment when it has no lag',
  })
}

/** False if the formats of a repartition topic differ, or if a step has moved across it and may run twice. */
export function canReadRecords(part: DeclaredPart, old: ManifestPart): boolean {
  const change = (side: 'before' | 'after', step: string): number =>
    (part.steps![side][step] ?? 0) - (old.steps?.[side][step] ?? 0)
  const steps = Object.keys({ ...part.steps!.before, ...part.steps!.after })
  const hasMovedStep = steps.some((step) => change('before', step) * change('after', step) < 0)
  return !hasMovedStep && part.keyFormat === old.keyFormat && part.valueFormat === old.valueFormat
}

/** `part` names its sources as the recorded version does. `isMoved` is true if an input's growth explains its count. */
export function changesOfStore(
  part: DeclaredPart & Pick<ManifestPart, 'partitions'>,
  old: ManifestPart,
  isMoved: boolean,
): Difference[] {
  const { name } = part
  const changed = (what: string, from: string | number, to: string | number): string =>
    `the ${what} of store "${name}" changed from ${from} to ${to}`
  if (part.kind !== old.kind) return [difference(name, changed('type', old.kind, part.kind), START_EMPTY)]
  if (part.partitions !== old.partitions && !isMoved) {
    return [difference(name, changed('partition count', old.partitions, part.partitions), START_EMPTY)]
  }
  const properties = [
    ['key format', old.keyFormat, part.keyFormat],
    ['value format', old.valueFormat, part.valueFormat],
    list(old.inputs) === list(part.inputs)
      ? ['grouping', `that of ${list(old.sources)}`, `that of ${list(part.sources)}`]
      : ['inputs', list(old.inputs), list(part.inputs)],
    ...(part.isGenerated && !isNested(old.outputs, part.outputs)
      ? [['outputs', list(old.outputs), list(part.outputs)]]
      : []),
  ] as const
  return properties.flatMap(([what, from, to]) =>
    from === to ? [] : difference(name, changed(what, from, to), KEEP_STATE),
  )
}
