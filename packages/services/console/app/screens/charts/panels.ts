/** What the charts show. */
import type { Load } from '../../../src/api-types.ts'
import type { BrokerSeries } from '../../../src/operation-types.ts'
import { bytes, count, rate } from '../../format.ts'

export interface Panel<T> {
  readonly title: string
  /** One or two series with their names. The first one has the colour. */
  readonly lines: readonly (readonly [series: keyof T, name: string])[]
  readonly words: (value: number) => string
  /** The scale reaches at least this value. */
  readonly least: number
  /** True if each value above 0 needs attention. */
  readonly isTrouble?: boolean
}

const whole = { words: count, least: 2 }
const perSecond = { words: (value: number) => `${rate(value)}/s`, least: 1 }
const size = { words: (value: number) => bytes(Math.round(value)), least: 1000 }
const share = { words: (value: number) => `${Math.round(value * 100)} %`, least: 1 }
const time = { words: (value: number) => `${rate(value)} ms`, least: 1 }

export const brokerPanels: readonly Panel<BrokerSeries>[] = [
  { title: 'Records', lines: [['recordsIn', 'written']], ...perSecond },
  {
    title: 'Bytes',
    lines: [
      ['bytesIn', 'written'],
      ['bytesOut', 'read'],
    ],
    ...size,
    words: (value) => `${size.words(value)}/s`,
  },
  {
    title: 'Time for a write',
    lines: [
      ['slowWriteMs', 'slowest 1 %'],
      ['writeMs', 'median'],
    ],
    ...time,
  },
  {
    title: 'Failed requests',
    lines: [
      ['failedWrites', 'writes'],
      ['failedReads', 'reads'],
    ],
    ...perSecond,
    isTrouble: true,
  },
  {
    title: 'Partitions',
    lines: [
      ['underReplicated', 'miss a replica'],
      ['underMinIsr', 'below the minimum'],
    ],
    ...whole,
    isTrouble: true,
  },
  { title: 'Connections', lines: [['connections', 'open']], ...whole },
  { title: 'Main thread', lines: [['busy', 'busy']], ...share },
  { title: 'Memory', lines: [['memory', 'resident']], ...size },
]

/** What every client can find out. */
export const clientPanels: readonly Panel<Load>[] = [
  {
    title: 'Records',
    lines: [
      ['written', 'written'],
      ['read', 'read by groups'],
    ],
    ...perSecond,
  },
  { title: 'Not read yet', lines: [['unread', 'records']], ...whole },
  { title: 'Stored', lines: [['stored', 'in all replicas']], ...size },
  { title: 'Answer of a broker', lines: [['answerMs', 'for a small request']], ...time },
]
