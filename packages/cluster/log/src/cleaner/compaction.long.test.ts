import { describe, expect, it } from 'vitest'
import { compactionCampaign } from './compaction-campaign.test-support.ts'

const CASES = 100
/** Ends a test that hangs. */
const GUARD_MS = 600_000

describe('compaction', () => {
  it(
    `${CASES} random histories with power cuts: the last value of each key stays, and nothing else changes`,
    async () => {
      const tally = await compactionCampaign(1, CASES)
      expect(tally.compactions).toBeGreaterThan(500)
      expect(tally.crashes).toBeGreaterThan(500)
      expect(Math.min(tally.removedRecords, tally.removedMarkers)).toBeGreaterThan(1000)
    },
    GUARD_MS,
  )
})
