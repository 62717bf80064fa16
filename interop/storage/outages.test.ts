// The incidents of the storage fault campaign that take minutes, because a cluster waits for its timers to heal.
// See campaign/README.md.
import { beforeAll, expect, test } from 'vitest'
import { Campaign } from './campaign/campaign.ts'
import { cannotMountVolumes } from './campaign/volume.ts'

const reason = cannotMountVolumes()
let campaign: Campaign

beforeAll(async () => {
  if (reason === null) campaign = await Campaign.create()
})

test.concurrent.for([
  ['all disks full', 20, /all disks full, lower retention.* => intact/],
  ['slow voter', 3, /slow voter.* => intact/],
] as const)(
  'a cluster heals by itself after the incident %s (seed %i)',
  async ([incident, seed, expected], { skip }) => {
    skip(reason !== null, reason ?? '')
    const { hasPassed, report } = await campaign.run(seed, 1, { incident })
    expect(hasPassed, report).toBe(true)
    expect(report).toMatch(expected)
  },
)
