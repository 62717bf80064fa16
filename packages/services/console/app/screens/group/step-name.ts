/** Human-readable labels for the processor nodes of a Streams topology. */

/** Keyed by the middle part of the node name that Kafka Streams generates. */
const STEP_LABELS: Readonly<Record<string, string>> = {
  'KSTREAM-SOURCE': 'Read',
  'KTABLE-SOURCE': 'Materialize as a table',
  'KSTREAM-MERGE': 'Merge',
  'KTABLE-MERGE': 'Merge join results',
  'COGROUPKSTREAM-MERGE': 'Merge results',
  SINK: 'Write',
  FILTER: 'Filter',
  MAP: 'Map',
  MAPVALUES: 'Map values',
  FLATMAP: 'Flat map',
  FLATMAPVALUES: 'Flat map values',
  'KEY-SELECT': 'Select key',
  SELECT: 'Select key',
  PEEK: 'Peek',
  FOREACH: 'For each',
  PRINTER: 'Print',
  PROCESSOR: 'Run a processor',
  PROCESSVALUES: 'Run a processor',
  TRANSFORMVALUES: 'Run a processor',
  BRANCH: 'Split into branches',
  AGGREGATE: 'Aggregate by key',
  REDUCE: 'Reduce by key',
  SUPPRESS: 'Suppress updates',
  TOSTREAM: 'Convert to a stream',
  TOTABLE: 'Materialize as a table',
  WINDOWED: 'Buffer for the join window',
  JOIN: 'Join with a table',
  LEFTJOIN: 'Join with a table',
  JOINTHIS: 'Join the left side',
  OUTERTHIS: 'Join the left side',
  JOINOTHER: 'Join the right side',
  OUTEROTHER: 'Join the right side',
}

/** The three nodes of a repartition. */
const REPARTITION_NODE_PATTERN: Readonly<Record<string, string>> = {
  filter: 'Drop records without a key',
  sink: 'Write',
  source: 'Read',
}

/** `KSTREAM-KEY-SELECT-0000000001` becomes `Choose a new key`. User-defined names are unchanged. */
export function stepName(name: string): string {
  const repartitionStep = /-repartition-(filter|sink|source)$/.exec(name)?.[1]
  if (repartitionStep !== undefined) return REPARTITION_NODE_PATTERN[repartitionStep]!
  const [, family, kind = '', rest] = /^((?:COGROUP)?KSTREAM|KTABLE)-([A-Z-]+)-\d{10}(.*)$/.exec(name) ?? []
  if (family === undefined) return name
  if (kind === 'BRANCH' && rest !== '') return `Branch ${rest!}`
  return STEP_LABELS[`${family}-${kind}`] ?? STEP_LABELS[kind] ?? kind.toLowerCase().replaceAll('-', ' ')
}
