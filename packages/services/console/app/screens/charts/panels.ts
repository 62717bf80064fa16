import type { Load } from '../../../src/api-types.ts'
import type { BrokerSeries } from '../../../src/operation-types.ts'
import { formatBytes, formatCount, formatRate } from '../../format.ts'

export interface Panel<T> {
  readonly title: string
  /** One or two series with their labels. The first is drawn in colour. */
  readonly lines: readonly (readonly [series: keyof T, name: string])[]
  readonly format: (value: number) => string
  /** The minimum upper bound of the y-axis. */
  readonly minScale: number
  /** True if any value above 0 indicates a problem. */
  readonly indicatesProblem?: boolean
}

const countUnit = { format: formatCount, minScale: 2 }
const rateUnit = { format: (value: number) => `${formatRate(value)}/s`, minScale: 1 }
const sizeUnit = { format: (value: number) => formatBytes(Math.round(value)), minScale: 1000 }
const percentUnit = { format: (value: number) => `${Math.round(value * 100)} %`, minScale: 1 }
const timeUnit = { format: (value: number) => `${formatRate(value)} ms`, minScale: 1 }

export const brokerPanels: readonly Panel<BrokerSeries>[] = [
  { title: 'Throughput in records', lines: [['recordsIn', 'written']], ...rateUnit },
  {
    title: 'Throughput in bytes',
    lines: [
      ['bytesIn', 'written'],
      ['bytesOut', 'read'],
    ],
    ...sizeUnit,
    format: (value) => `${sizeUnit.format(value)}/s`,
  },
  {
    title: 'Produce latency',
    lines: [
      ['slowWriteMs', 'p99'],
      ['writeMs', 'p50'],
    ],
    ...timeUnit,
  },
  {
    title: 'Failed requests',
    lines: [
      ['failedWrites', 'writes'],
      ['failedReads', 'reads'],
    ],
    ...rateUnit,
    indicatesProblem: true,
  },
  {
    title: 'Partitions',
    lines: [
      ['underReplicated', 'under-replicated'],
      ['underMinIsr', 'under min ISR'],
    ],
    ...countUnit,
    indicatesProblem: true,
  },
  {
    title: 'Replica repairs',
    lines: [
      ['damagedReplicas', 'need repair'],
      ['repairedReplicas', 'repaired since startup'],
    ],
    ...countUnit,
    indicatesProblem: true,
  },
  { title: 'Connections', lines: [['connections', 'open']], ...countUnit },
  { title: 'Event loop', lines: [['busy', 'busy']], ...percentUnit },
  { title: 'Memory', lines: [['memory', 'resident']], ...sizeUnit },
]

/** Metrics that are available through the Kafka protocol. */
export const clientPanels: readonly Panel<Load>[] = [
  {
    title: 'Throughput in records',
    lines: [
      ['written', 'written'],
      ['read', 'read by groups'],
    ],
    ...rateUnit,
  },
  { title: 'Consumer lag', lines: [['unread', 'records']], ...countUnit },
  { title: 'Storage', lines: [['stored', 'across all replicas']], ...sizeUnit },
  { title: 'Request latency', lines: [['latencyMs', 'for a small request']], ...timeUnit },
]
