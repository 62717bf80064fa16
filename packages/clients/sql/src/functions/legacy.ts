/**
 * A persistent query keeps the dialect that it was created with. Its state holds the results of its expressions, so a
 * changed function would split its groups, or retract values that it never added.
 */
import { isObject } from '../plan/row.ts'
import { arrayOf, DOUBLE, INTEGER, mapOf, STRING } from '../types/type.ts'
import { encodingFunctions } from './bytes.ts'
import { series } from './collections.ts'
import { define, type Functions } from './define.ts'
import { jsonText } from './json.ts'
import { tryParse } from './json-functions.ts'
import { mathFunctions } from './math.ts'
import { urlDecode, urlPart } from './patterns.ts'
import { joinStrings, position, split } from './strings.ts'
import { asText } from './text.ts'

/**
 * The dialect of new queries. Dialect 3 has the functions of dialect 2, but stores and partitions its state
 * differently. Dialect 4 no longer shares one state between similar aggregates, and sums a table's doubles exactly.
 * Dialect 5 follows a table's keys across partitions, and retracts from deviations and correlations exactly.
 */
export const DIALECT = 5

/** The functions that differ in dialect 1, which also has no overloads. */
export const legacyFunctions: Functions = {
  ...encodingFunctions({ isLegacy: true }),
  array_join: define(['array', 'text?'], STRING, (items, by = ',') => joinStrings(items.map(asText), by)),
  generate_series: define(['number', 'number', 'number?'], ([type]) => arrayOf(type!), series),
  geo_distance: { ...mathFunctions['geo_distance']!, acceptsNull: false },
  instr: define(['text', 'text', 'number?', 'number?'], INTEGER, position),
  json_records: define(['any'], mapOf(STRING), (json) => {
    const value = tryParse(json)
    return isObject(value) ? Object.fromEntries(Object.entries(value).map(([key, one]) => [key, jsonText(one)])) : null
  }),
  log: define(['number', 'number?'], DOUBLE, (one, other) =>
    other === undefined ? Math.log(Number(one)) : Math.log(Number(other)) / Math.log(Number(one)),
  ),
  split: define(['text', 'text'], arrayOf(STRING), split),
  url_extract_path: urlPart((url) => urlDecode(url.pathname)),
}
