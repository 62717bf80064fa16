// A few fixed seeds of the storage fault campaign, and planted bugs that it must catch. See campaign/README.md.
// No seed here depends on the one-second blind spot of a sole replica, which a busy machine can stretch.
import { beforeAll, beforeEach, expect, test } from 'vitest'
import { Campaign } from './campaign/campaign.ts'
import { PLANTED_BUGS } from './campaign/cluster.ts'
import { cannotMountVolumes } from './campaign/volume.ts'

const PLANTED_SEED = 790
const YOUNG_LOG_SEED = 910_433

const reason = cannotMountVolumes()
let campaign: Campaign

beforeAll(async () => {
  if (reason === null) campaign = await Campaign.create()
})
beforeEach(({ skip }) => skip(reason !== null, reason ?? ''))

// The patterns fail if a change to the plan gives a seed another meaning.
test.concurrent.for([
  ['a replica with a truncated WAL returns first', 8048, 1, /kill of all, truncate \S+\.wal .*victim alone => intact/],
  ['three nodes lose power during a move', 16, 1, /move.*power cut of all.* => intact/],
  ['a device fails, and later fills up', 90, 2, /failed device.* => intact\n.*full disk.* => intact/],
  ['a linked partition survives a crash', 216, 1, /kill of all, symbolic link => intact/],
  ['topics with flush.ms survive a torn flush', 9, 1, /btrfs.*flush\.ms\n.*torn flush.* => intact/],
  ['a sole replica reports a truncated segment', 32, 1, /clean stop.*truncate .*accept-loss => reported/],
  ['a power cut loses nothing without a planted bug', PLANTED_SEED, 1, /strict power cut of all => intact/],
] as const)('%s (seed %i)', async ([, seed, rounds, expected]) => {
  const { hasPassed, report } = await campaign.run(seed, rounds)
  expect(hasPassed, report).toBe(true)
  expect(report).toMatch(expected)
})

test.concurrent.for([
  ['segment', String.raw`^TOPIC-N/N\.log$`, /delete \S+\.log .* => reported/],
  ['directory', '^TOPIC-N/$', /delete \S+-\d .* => reported loss/],
] as const)(
  'a sole replica reports a %s that is lost in a power cut in its first second',
  async ([, files, expected]) => {
    const { hasPassed, report } = await campaign.run(YOUNG_LOG_SEED, 1, { files, deletes: true })
    expect(hasPassed, report).toBe(true)
    expect(report).toMatch(expected)
  },
)

test.concurrent.for([
  ['pipelined restart', 20, /separate.*\n.*pipelined restart.* => intact/],
  ['two-pass copy', 21, /single.*\n.*two-pass copy, clean stop.* => intact/],
] as const)('a %s needs no operator (seed %i)', async ([incident, seed, expected]) => {
  const { hasPassed, report } = await campaign.run(seed, 1, { incident })
  expect(hasPassed, report).toBe(true)
  expect(report).toMatch(expected)
})

test.concurrent.for(PLANTED_BUGS)('the planted bug %s is caught', async (plant) => {
  const { report } = await campaign.run(PLANTED_SEED, 1, { plant })
  expect(report).toMatch(/=> FAILED: (loss|false alarm|unexpected exit)/)
})
