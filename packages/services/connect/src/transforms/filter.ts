import { recordTransformation, type TransformationType } from './transformation.ts'

/** Drops all records. With a predicate, it drops only some. */
export const filter: TransformationType = recordTransformation('Filter', {}, () => () => null)
