import { type ControlResources } from '@ottla/base/system-topics'
import type { Console, OperationResult, Operations } from '@ottla/console'
import * as v from 'valibot'

export interface SqlRows {
  readonly rows: readonly object[]
  /** True if the query has more rows than the limit. */
  readonly hasMore: boolean
  /** For example, which fields are masked. */
  readonly notes: readonly string[]
}

export interface Cluster {
  readonly console: Pick<Console, 'call' | 'notReady'>
  /**
   * Runs a query over the records that exist now. Rejects a statement that changes something, and calls `checkTopic`
   * for each topic before it reads one.
   */
  readonly sql: (
    text: string,
    options: { readonly limit: number; readonly signal: AbortSignal; readonly checkTopic: (topic: string) => void },
  ) => Promise<SqlRows>
  /** True if any of the topics has classified fields, or if that is unknown. */
  readonly hasTags: (topics: readonly string[]) => Promise<boolean>
  readonly controlResources: () => Promise<ControlResources>
}

export interface ToolCall extends Cluster {
  /** Aborted at the deadline, or when the agent cancels the call. */
  readonly signal: AbortSignal
  /** The result of a GET call of the console's API. */
  readonly get: <Id extends keyof Operations>(
    operationId: Id,
    path: Operations[Id]['path'],
  ) => Promise<OperationResult<Id>>
}

export interface Tool {
  readonly name: string
  readonly description: string
  readonly input: v.GenericSchema<object>
  readonly run: (input: never, call: ToolCall) => Promise<object>
}

/** An unknown argument is an error, so that an agent notices its mistake. */
export function defineTool<E extends v.ObjectEntries>(
  name: string,
  description: string,
  entries: E,
  run: (input: v.InferOutput<v.StrictObjectSchema<E, undefined>>, call: ToolCall) => Promise<object>,
): Tool {
  return { name, description, input: v.strictObject(entries), run }
}

export const textArgument = (description: string): v.GenericSchema<string> =>
  v.pipe(v.string(), v.minLength(1), v.maxLength(100_000), v.description(description))

export const integerArgument = (description: string, min: number, max: number): v.GenericSchema<number> =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max), v.description(description))

export const TOPIC_ARGUMENT: v.GenericSchema<string> = v.pipe(
  v.string(),
  v.minLength(1),
  v.maxLength(249),
  v.description('The name of a topic'),
)
export const PARTITION_ARGUMENT: v.GenericSchema<number> = integerArgument('The partition number', 0, 2 ** 31 - 1)
export const CONTAINS_ARGUMENT: v.OptionalSchema<v.GenericSchema<string>, undefined> = v.optional(
  textArgument('Only names that contain this string'),
)

/** Without the fields that only the charts of the console need. */
export function withoutCharts<T extends { readonly recent: unknown }>(row: T): object {
  return { ...row, recent: undefined }
}

/** Replaces a failed optional lookup, such as a topic's schemas, with the reason for its failure. */
export function orUnavailable<T>(part: Promise<T>): Promise<T | { readonly unavailable: string }> {
  return part.catch((error: unknown) => ({ unavailable: (error as Error).message }))
}
