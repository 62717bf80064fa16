/** @module-tag heavy */
import { it } from 'vitest'
import { checkEquivalence, scenariosOf } from './equivalence.test-support.ts'

it.each(scenariosOf([2, 3, 4, 5]))('a persistent query equals its select and a model: %j', checkEquivalence, 60_000)
