/**
 * Draws the comparisons with Apache Kafka as bars, in SVG. The scale is logarithmic, so twice as good and half as good
 * have the same length.
 */

export interface Bar {
  readonly label: string
  /** How many times better Ottla is than Apache Kafka. Below 1, it is worse. */
  readonly lead: number
  /** The lead that is the goal. */
  readonly goal: number
  readonly isMet: boolean
}

const LABEL_WIDTH = 470
const TICKS = [0.25, 0.5, 1, 2, 4, 8, 16]
const TICK_WIDTH = 56
const ROW_HEIGHT = 22
const TOP = 52
const WIDTH = LABEL_WIDTH + TICKS.length * TICK_WIDTH + 10

const STYLE = `
  text { font: 12px system-ui, sans-serif; fill: #1f2328; font-variant-numeric: tabular-nums }
  .page { fill: #fff } .grid { stroke: #d8dee4 } .equal, .goal { stroke: #1f2328 } .met { fill: #2da486 } .missed { fill: #e3a008 }
  @media (prefers-color-scheme: dark) {
    text { fill: #e6edf3 } .page { fill: #0d1117 } .grid { stroke: #30363d } .equal, .goal { stroke: #e6edf3 }
  }`

export function chartOf(bars: readonly Bar[]): string {
  const bottom = TOP + bars.length * ROW_HEIGHT
  const ticks = TICKS.flatMap((tick) => [
    `<line class="${tick === 1 ? 'equal' : 'grid'}" x1="${x(tick)}" x2="${x(tick)}" y1="${TOP - 4}" y2="${bottom}"/>`,
    `<text x="${x(tick)}" y="${TOP - 10}" text-anchor="middle">${tick === 1 ? 'equal' : `${tick}×`}</text>`,
  ])
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${bottom + 10}" role="img">`,
    '<title>How many times better Ottla is than Apache Kafka</title>',
    `<style>${STYLE}</style>`,
    '<rect class="page" width="100%" height="100%"/>',
    `<text x="${WIDTH - 10}" y="18" text-anchor="end">How many times better Ottla is than Apache Kafka. A mark shows the goal. Yellow bars miss it.</text>`,
    ...ticks,
    ...bars.map((bar, at) => rowOf(bar, TOP + at * ROW_HEIGHT)),
    '</svg>\n',
  ].join('\n')
}

function rowOf({ label, lead, goal, isMet }: Bar, y: number): string {
  const [left, right] = [Math.min(x(1), x(lead)), Math.max(x(1), x(lead))]
  const escaped = label.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
  return [
    `<text x="${LABEL_WIDTH - 12}" y="${y + 15}" text-anchor="end">${escaped}</text>`,
    `<rect class="${isMet ? 'met' : 'missed'}" x="${left}" y="${y + 4}" width="${right - left}" height="14"/>`,
    `<line class="goal" x1="${x(goal)}" x2="${x(goal)}" y1="${y + 2}" y2="${y + 20}" stroke-width="2"/>`,
    `<text x="${Math.max(right, x(goal)) + 6}" y="${y + 15}">${lead.toFixed(lead < 2 ? 2 : 1)}×</text>`,
  ].join('')
}

/** Bars end at the edge of the scale. Their number stays exact. */
function x(lead: number): number {
  const shown = Math.min(TICKS.at(-1)!, Math.max(TICKS[0]!, lead))
  return Math.round(LABEL_WIDTH + Math.log2(shown / TICKS[0]!) * TICK_WIDTH)
}
