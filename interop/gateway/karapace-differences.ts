// The tests of Karapace's REST proxy that the gateway fails on purpose.
import type { Difference } from '../registry/karapace.ts'

export const DIFFERENCES: readonly Difference[] = []
