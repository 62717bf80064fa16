import {
  type KGroupedStream,
  type KStream,
  type KTable,
  SessionWindows,
  TimeWindows,
  untilWindowCloses,
  type Windowed,
} from '@ottla/streams'
import { SqlError } from '../errors.ts'
import { identityOf, valueOf } from '../functions/json.ts'
import { keyText } from '../functions/text.ts'
import { Time } from '../functions/time.ts'
import type { Select, Value, WindowClause } from '../language/syntax.ts'
import { evaluator, type Meaning } from './evaluate.ts'
import { type Contribution, type Group, Grouping } from './group.ts'
import { projection } from './projection.ts'
import type { Result, Rows } from './row.ts'

type State = Pick<Group, 'values' | 'states'>

/** Computes a row for each group. */
export function grouped(
  select: Select,
  rows: KStream<string, Rows>,
  meaning: Meaning<Rows>,
): KStream<string, Result | null> {
  const { window, having, orderBy } = select
  const grouping = new Grouping(select.groupBy, meaning, window !== null)
  const result = projection(select.items, grouping.meaning, () => {
    throw new SqlError('`*` is not possible with groups. Write the columns of "group by", and for example count(*)')
  })
  const isWanted = having === null ? () => true : evaluator(having, grouping.meaning)
  const order = orderBy.map(({ expression }) => evaluator(expression, grouping.meaning))
  const resultOf = (group: Group): Result | null =>
    isWanted(group) === true ? { row: result(group), order: order.map((one) => one(group)) } : null
  const groups = rows
    .map(
      (_key, row): [string, Contribution] => {
        const contribution = grouping.contribution(row)
        return [identityOf(contribution.values), contribution]
      },
      { name: 'group' },
    )
    .groupByKey({ name: 'groups' })
  const initial = (): State => grouping.initial()
  const add = (_key: string, one: Contribution, state: State): State => grouping.add(one, state)
  if (window === null) {
    if (select.isFinal) throw new SqlError('"emit final" needs a window, for example: window tumbling (1 minute)')
    return groups
      .aggregate(initial, add, { store: 'results' })
      .toStream()
      .map((_key, state) => [keyOf(state.values), resultOf({ ...state, window: null })], { name: 'select' })
  }
  const table = windowed(groups, window, { initial, add, merge: (_key, one, other) => grouping.merge(one, other) })
  return (select.isFinal ? table.suppress(untilWindowCloses({ name: 'final' })) : table).toStream().map(
    ({ key, window }, state) => {
      const id = keyOf([...(valueOf(key) as Value[]), Time.ofMs(window.start)])
      return [id, state && resultOf({ ...state, window })]
    },
    { name: 'select' },
  )
}

/** The key of the result in a topic. */
function keyOf(values: readonly Value[]): string {
  return keyText(values.length === 1 ? values[0]! : values)
}

interface Functions {
  readonly initial: () => State
  readonly add: (key: string, one: Contribution, state: State) => State
  readonly merge: (key: string, one: State, other: State) => State
}

function windowed(
  groups: KGroupedStream<string, Contribution>,
  { type, sizeMs, advanceMs, graceMs }: WindowClause,
  { initial, add, merge }: Functions,
): KTable<Windowed<string>, State> {
  const options = { store: 'results' }
  return type === 'session'
    ? groups.windowedBy(new SessionWindows({ gapMs: sizeMs, graceMs })).aggregate(initial, add, merge, options)
    : groups.windowedBy(new TimeWindows({ sizeMs, advanceMs, graceMs })).aggregate(initial, add, options)
}
