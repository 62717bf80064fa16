/** The JSON files of `kafka-reassign-partitions`. */

import type { TopicPartition } from '@ottla/client'
import { nameOf } from '@ottla/client/moves'
import { CliError } from '@ottla/host/process'
import { readText } from '../input/text-file.ts'

export interface Assignment extends TopicPartition {
  readonly replicas: readonly number[]
  /** A path or `any` for each replica. */
  readonly logDirs?: readonly string[]
}

/** Sorted by topic and partition. Throws CliError. */
export async function readAssignments(file: string): Promise<Assignment[]> {
  const assignments = (await readList(file, 'partitions')).map((entry): Assignment => {
    const { topic, partition, replicas, log_dirs: logDirs } = entry
    if (typeof topic !== 'string' || !isId(partition) || !Array.isArray(replicas) || !replicas.every(isId)) {
      throw new CliError(
        `${file}: each partition must have the form {"topic": "orders", "partition": 0, "replicas": [1, 2]}`,
      )
    }
    if (replicas.length === 0 || new Set(replicas).size < replicas.length) {
      throw new CliError(`${file}: the replicas of ${topic}-${partition} are empty or contain duplicates`)
    }
    if (logDirs === undefined) return { topic, partition, replicas }
    if (!Array.isArray(logDirs) || logDirs.length !== replicas.length) {
      throw new CliError(`${file}: log_dirs of ${topic}-${partition} must have one entry for each replica`)
    }
    return { topic, partition, replicas, logDirs: logDirs.map(String) }
  })
  if (new Set(assignments.map(nameOf)).size < assignments.length) {
    throw new CliError(`${file} contains duplicate topic partitions`)
  }
  return assignments.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
}

export async function readTopics(file: string): Promise<string[]> {
  return (await readList(file, 'topics')).map(({ topic }) => {
    if (typeof topic !== 'string') throw new CliError(`${file}: each topic must have the form {"topic": "orders"}`)
    return topic
  })
}

/** `logDirs` is keyed by broker id. */
export function formatAssignments(assignments: readonly Assignment[], logDirs?: ReadonlyMap<number, string>): string {
  const partitions = assignments.map(({ topic, partition, replicas }) => ({
    topic,
    partition,
    replicas,
    log_dirs: replicas.map((id) => logDirs?.get(id) ?? 'any'),
  }))
  return JSON.stringify({ version: 1, partitions })
}

async function readList(file: string, key: string): Promise<Record<string, unknown>[]> {
  const text = await readText(file)
  let document: Record<string, unknown> | null
  try {
    document = JSON.parse(text) as Record<string, unknown> | null
  } catch (error) {
    throw new CliError(`${file} is not valid JSON: ${(error as Error).message}`, { cause: error })
  }
  const list = document?.[key]
  if ((document?.['version'] ?? 1) !== 1 || !Array.isArray(list) || list.length === 0 || list.includes(null)) {
    throw new CliError(`${file}: expected {"version": 1, "${key}": [...]} with at least one entry`)
  }
  return list as Record<string, unknown>[]
}

function isId(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0
}
