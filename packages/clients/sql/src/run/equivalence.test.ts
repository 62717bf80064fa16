import { it } from 'vitest'
import { checkEquivalence, scenariosOf } from './equivalence.test-support.ts'

it.each(scenariosOf([1]))('a persistent query equals its select and a model: %j', checkEquivalence, 60_000)
