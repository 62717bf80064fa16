/** The suite's file format. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { type Json, type JsonNumber, parseExact } from './json.ts'

export type Part = 'key' | 'value'

export interface CaseRecord {
  readonly topic: string
  readonly key?: Json
  readonly value: Json
  readonly timestamp?: JsonNumber | number
  readonly window?: { readonly start: JsonNumber | number; readonly end: JsonNumber | number; readonly type: string }
  /** Values are base64. */
  readonly headers?: readonly { readonly KEY: string; readonly VALUE: string | null }[]
}

export interface CaseTopic
  extends Partial<Record<`${Part}Format`, string>>,
    Partial<Record<`${Part}Schema` | `${Part}SchemaId`, Json>>,
    Partial<Record<`${Part}SchemaReferences`, readonly { readonly name: string; readonly schema: Json }[]>> {
  readonly name: string
  readonly partitions?: JsonNumber
  readonly replicas?: JsonNumber
}

export interface Case {
  /** `file#index`. The formats of a case share its id. */
  readonly id: string
  readonly name: string
  readonly enabled?: boolean
  readonly properties?: object
  readonly statements: readonly string[]
  readonly topics?: readonly CaseTopic[]
  readonly inputs?: readonly CaseRecord[]
  readonly outputs?: readonly CaseRecord[]
  readonly expectedException?: object
  readonly post?: { readonly sources?: readonly { readonly name: string; readonly schema?: string }[] }
}

export type Outcome =
  /** The expected rows. */
  | 'right'
  /** Both systems refuse the case. Their reasons are not compared. */
  | 'rejected'
  /** Only Ottla refuses it. */
  | 'refused'
  /** Only ksqlDB refuses it. */
  | 'accepted'
  /** Other rows, without a warning. */
  | 'different'
  /** Other rows, with a warning about a skipped record or a failed expression. */
  | 'reported'
  /** The same values, but other timestamps, headers, column types, or steps to the final rows of a table. */
  | 'minor'

export interface Verdict {
  readonly outcome: Outcome
  readonly detail: string
}

/** Returns one case for each format that a test lists. */
export function readCases(file: string): Case[] {
  const text = readFileSync(file, 'utf8').replaceAll(/^\s*\/\/.*$/gm, '')
  const { tests } = parseExact(text) as { tests: { name: string; format?: string[] }[] }
  return tests.flatMap((test, index) =>
    (test.format ?? ['']).map((format) => ({
      ...(parseExact(JSON.stringify(test).replaceAll('{FORMAT}', format)) as Case),
      id: `${basename(file, '.json')}#${index}`,
      name: `${test.name} ${format}`.trim(),
    })),
  )
}

const JAVA_TEST_FUNCTIONS = /\b(test_ud\w+|bad_ud\w+|throwing_udtf|\w+_arg|whencondition|whenresult|tostruct)\s*\(/i
const IGNORED_SETTINGS = /new.query.planner|__emit.interval|legacy|exact.numeric|topology.optimization/

/** null if the case can run. */
export function skipReason({ id, enabled, statements, properties = {} }: Case): string | null {
  if (enabled === false) return 'disabled upstream'
  if (JAVA_TEST_FUNCTIONS.test(statements.join())) return 'needs a Java test function'
  if (Object.keys(properties).some((name) => !IGNORED_SETTINGS.test(name))) return 'needs a ksqlDB server setting'
  return id === 'sink-partitions-replicas#0' ? 'needs several brokers' : null
}
