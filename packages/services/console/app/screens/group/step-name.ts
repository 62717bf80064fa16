/** Human-readable labels for the processor nodes of a Streams topology. */

/** Keyed by the middle part of the node name that Kafka Streams generates. */
const STEP_LABELS: Readonly<Record<string, string>> = {
  'KSTREAM-SOURCE': 'Read',
  'KTABLE-SOURCE': 'Keep the latest value of each key',
  'KSTREAM-MERGE': 'Merge',
  'KTABLE-MERGE': 'Collect the results of the join',
  'COGROUPKSTREAM-MERGE': 'Collect the results',
  SINK: 'Write',
  FILTER: 'Filter',
  MAP: 'Change key and value',
  MAPVALUES: 'Change the value',
  FLATMAP: 'Make several records of one',
  FLATMAPVALUES: 'Make several values of one',
  'KEY-SELECT': 'Choose a new key',
  SELECT: 'Choose a new key',
  PEEK: 'Look at each record',
  FOREACH: 'Run code for each record',
  PRINTER: 'Print',
  PROCESSOR: 'Run a processor',
  PROCESSVALUES: 'Run a processor',
  TRANSFORMVALUES: 'Run a processor',
  BRANCH: 'Split into branches',
  AGGREGATE: 'Aggregate for each key',
  REDUCE: 'Reduce for each key',
  SUPPRESS: 'Hold back updates',
  TOSTREAM: 'Turn updates into records',
  TOTABLE: 'Keep the latest value of each key',
  WINDOWED: 'Remember for the join',
  JOIN: 'Join with a table',
  LEFTJOIN: 'Join with a table',
  JOINTHIS: 'Join the left side',
  OUTERTHIS: 'Join the left side',
  JOINOTHER: 'Join the right side',
  OUTEROTHER: 'Join the right side',
}

/** The three nodes of a repartition. */
const REPARTITION: Readonly<Record<string, string>> = {
  filter: 'Drop records without a key',
  sink: 'Write',
  source: 'Read',
}

/** `KSTREAM-KEY-SELECT-0000000001` becomes `Choose a new key`. User-defined names are unchanged. */
export function stepName(name: string): string {
  const repartitionStep = /-repartition-(filter|sink|source)$/.exec(name)?.[1]
  if (repartitionStep !== undefined) return REPARTITION[repartitionStep]!
  const [, family, kind = '', rest] = /^((?:COGROUP)?KSTREAM|KTABLE)-([A-Z-]+)-\d{10}(.*)$/.exec(name) ?? []
  if (family === undefined) return name
  if (kind === 'BRANCH' && rest !== '') return `Branch ${rest!}`
  return STEP_LABELS[`${family}-${kind}`] ?? STEP_LABELS[kind] ?? kind.toLowerCase().replaceAll('-', ' ')
}
