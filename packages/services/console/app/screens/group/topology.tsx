/** A Streams topology, with the throughput and lag of each node. */

import type { VNode } from 'preact'
import type { Step, Topology as TopologyData } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { FailureNotice } from '../../components/notice.tsx'
import { formatCount, formatExact, formatRate, plural, UNKNOWN } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { assignLanes, orderByBranch } from './lanes.ts'
import { stepName } from './step-name.ts'

const ROW_PX = 34
const LANE_PX = 16
/** A backlog is highlighted if it exceeds this many seconds of work. */
const LAG_THRESHOLD_SECONDS = 15
const STALE_LAG_HINT = 'More records may be waiting, because a partition has not been fetched recently'

export function Topology({ group }: { readonly group: string }): VNode {
  const { data, error } = useLive<TopologyData>(`/api/groups/${encodeGroupSegment(group)}/topology`)
  const parts = [...new Set(data?.steps.map(({ subTopology }) => subTopology))].map((id) =>
    orderByBranch(data!.steps.filter(({ subTopology }) => subTopology === id)),
  )
  const lanes = Math.max(0, ...parts.flatMap(assignLanes)) + 1
  return (
    <>
      <p class="facts tools">
        {data === null && error === null && <span class="dim">Loading the topology …</span>}
        {data !== null && data.threads > 0 && (
          <>
            <span>{plural(data.threads, 'thread')}</span>
            <span>{plural(data.tasks, 'task')}</span>
            <span>{plural(data.steps.length, 'step')}</span>
          </>
        )}
        {data?.threads === 0 && (
          <span class="is idle">
            The application is not running{data.steps.length > 0 && '. This is its last known topology'}
          </span>
        )}
      </p>
      {parts.length > 0 && (
        <p class="soft">
          Records flow from top to bottom.
          {parts.length > 1 && ' Sub-topologies are connected through topics.'} To label a step, pass a name:{' '}
          <code>{"{ name: 'large-orders' }"}</code>.
        </p>
      )}
      {error !== null && <FailureNotice text={error} />}
      {parts.map((steps) => (
        <SubTopology
          key={steps[0]!.subTopology}
          steps={steps}
          width={(lanes + 1) * LANE_PX}
          isRunning={data!.threads > 0}
        />
      ))}
    </>
  )
}

interface SubTopologyProps {
  readonly steps: readonly Step[]
  /** The space for the lines, in pixels. */
  readonly width: number
  readonly isRunning: boolean
}

function SubTopology({ steps, width, isRunning }: SubTopologyProps): VNode {
  const title = `Sub-topology ${steps[0]!.subTopology}`
  const known = (text: string): string => (isRunning ? text : UNKNOWN)
  return (
    <section class="steps" aria-label={title} style={{ '--lanes': `${width}px` }}>
      <h2>{title}</h2>
      <Edges steps={steps} width={width} />
      <table>
        <thead>
          <tr>
            <th>Step</th>
            <th class="wide">Topics and stores</th>
            <th class="n">Per second</th>
            <th class="n wide">Received</th>
            <th class="n wide">Dropped</th>
            <th class="n">Lag</th>
          </tr>
        </thead>
        <tbody>
          {steps.map((step) => (
            <tr key={step.name}>
              <td title={step.name}>
                <span class="name">{stepName(step.name)}</span>
                {step.parents.length > 0 && <span class="hidden"> after {step.parents.map(stepName).join(', ')}</span>}
              </td>
              <td class="wide soft">
                <StepResources step={step} />
              </td>
              <td class="n">{known(formatRate(step.rate))}</td>
              <td class="n wide soft" title={known(formatExact(step.records))}>
                {known(formatCount(step.records))}
              </td>
              <td class={`n wide ${step.dropped > 0 ? '' : 'dim'}`}>{known(formatCount(step.dropped))}</td>
              <td
                class={`n ${step.lag > 0 ? '' : 'dim'}`}
                title={known(step.isLagStale ? STALE_LAG_HINT : formatExact(step.lag))}
              >
                <span class={step.lag > Math.max(1, step.rate) * LAG_THRESHOLD_SECONDS ? 'is warn' : ''}>
                  {known(`${step.isLagStale ? '≥ ' : ''}${formatCount(step.lag)}`)}
                </span>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

function StepResources({ step: { type, topics, stores } }: { readonly step: Step }): VNode {
  if (topics.length === 0) return <>{stores.length > 0 && `uses the store ${stores.join(', ')}`}</>
  return (
    <>
      {type === 'source' ? 'reads' : 'writes'}
      {topics.map((topic, index) => (
        <span key={topic}>
          {index > 0 ? ', ' : ' '}
          <a class="link" href={`/topics/${encodeURIComponent(topic)}`}>
            {topic}
          </a>
        </span>
      ))}
    </>
  )
}

/** Draws the edges. Sources and sinks are filled dots. */
function Edges({ steps, width }: Omit<SubTopologyProps, 'isRunning'>): VNode {
  const lanes = assignLanes(steps)
  const point = (row: number): [x: number, y: number] => [(lanes[row]! + 0.5) * LANE_PX, (row + 0.5) * ROW_PX]
  const line = (from: number, to: number): string => {
    const [[x, y], [endX, endY]] = [point(from), point(to)]
    // A line keeps the lane of its parent, and turns into the child in the last row.
    const top = endY - ROW_PX
    return `M${x} ${y}V${top}C${x} ${top + ROW_PX / 2} ${endX} ${top + ROW_PX / 2} ${endX} ${endY}`
  }
  const lines = steps.flatMap(({ parents }, to) =>
    parents
      .map((parent) => steps.findIndex(({ name }) => name === parent))
      .filter((from) => from >= 0)
      .map((from) => line(from, to)),
  )
  return (
    <svg width={width} height={steps.length * ROW_PX} aria-hidden="true">
      <path d={lines.join('')} />
      {steps.map(({ name, type }, row) => (
        <circle key={name} class={type} cx={point(row)[0]} cy={point(row)[1]} r="4" />
      ))}
    </svg>
  )
}
