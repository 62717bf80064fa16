/** Compares a new schema with older versions. */

import { type Problem, type Schema, SchemaError, withBudget } from '@ottla/schema'
import type { Level, Version } from './entities.ts'
import { invalidSchema } from './errors.ts'

/** For all versions together, because a subject can have thousands. Each comparison may take a fifth of it. */
const MAX_WORK = 250_000_000

type Compared = Pick<Version, 'version'> & Pick<Candidate, 'schemaType'>

export interface Candidate {
  readonly schemaType: string
  readonly schema: Schema
}

/**
 * Returns the broken rules as sentences. `versions` are sorted, the newest first. Levels that are not transitive look
 * only at the first one.
 */
export function incompatibilities<V extends Compared>(...all: Parameters<typeof firstProblems<V>>): string[] {
  try {
    return withBudget('the comparison', () => firstProblems(...all), MAX_WORK)
  } catch (error) {
    throw error instanceof SchemaError ? invalidSchema(error.message) : error
  }
}

function firstProblems<V extends Compared>(
  { schemaType, schema }: Candidate,
  versions: readonly V[],
  level: Level,
  parse: (version: V) => Schema,
): string[] {
  if (level === 'NONE') return []
  const [direction, isTransitive] = level.split('_') as [string, string?]
  for (const old of isTransitive === undefined ? versions.slice(0, 1) : versions) {
    if (old.schemaType !== schemaType)
      return [`version ${old.version} has the type ${old.schemaType}, not ${schemaType}`]
    const other = parse(old)
    const name = `version ${old.version}`
    const found = [
      ...(direction === 'FORWARD' ? [] : sentences(schema.problemsReading(other), 'the new schema', name)),
      ...(direction === 'BACKWARD' ? [] : sentences(other.problemsReading(schema), name, 'the new schema')),
    ]
    if (found.length > 0) return found
  }
  return []
}

function sentences(problems: readonly Problem[], reader: string, writer: string): string[] {
  return problems.map(
    ({ rule, path, message }) => `${reader} cannot read the data of ${writer}: ${message} (${rule} at ${path})`,
  )
}
