/** Tests crashes with small counts. `recovery/crash-campaign.test-support.ts` can run larger ones. */
import { describe, expect, it } from 'vitest'
import { cutCampaign, flipCampaign, powerCampaign } from './crash-campaign.test-support.ts'

const CUTS = 10_000
const FLIPS = 25_000
const POWER_CUTS = 1_000
/** Ends a test that hangs. */
const GUARD_MS = 600_000

describe('crashes', () => {
  it(
    `${CUTS} cuts: whole batches are kept, a torn one is cut off, and missing flushed bytes count as damage`,
    async () => {
      const tally = await cutCampaign(1, CUTS)
      expect(tally.cases).toBe(CUTS)
      expect(Math.min(tally.torn, tally.corrupt)).toBeGreaterThan(1000)
      expect(tally.intact).toBeGreaterThan(3)
    },
    GUARD_MS,
  )

  it(
    `${FLIPS} flipped bits: each is treated as a torn write or as damage, and never served`,
    async () => {
      const tally = await flipCampaign(2, FLIPS)
      expect(tally.cases).toBe(FLIPS)
      expect(Math.min(tally.torn, tally.corrupt, tally.undetectable)).toBeGreaterThan(25)
    },
    GUARD_MS,
  )

  it(
    `${POWER_CUTS} power cuts and kills, and interrupted recoveries: no acknowledged record is lost`,
    async () => {
      const tally = await powerCampaign(3, POWER_CUTS)
      expect(tally.cases).toBe(POWER_CUTS)
      expect(tally.crashedRecoveries).toBeGreaterThan(250)
      expect(tally.acknowledged).toBeGreaterThan(5_000)
      expect(tally.unacknowledgedKept).toBeGreaterThan(500)
    },
    GUARD_MS,
  )
})
