/** Opens what each release has stored. `interop/upgrade` defines the checks, and writes the fixtures. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, onTestFinished } from 'vitest'
import { RELEASES } from '../interop/harness/releases.ts'
import { unpackFixture } from '../interop/upgrade/fixtures.ts'
import { SELF_CONTAINED_CHECKS, verifyWithCurrentBuild } from '../interop/upgrade/upgrade.ts'

it.for(RELEASES)('continues with the data of release %s', async (release) => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-upgrade-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true, maxRetries: 3 }))
  await verifyWithCurrentBuild(dir, SELF_CONTAINED_CHECKS, { nowMs: await unpackFixture(release, dir) })
})
