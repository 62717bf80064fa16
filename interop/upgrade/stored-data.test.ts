// Each release stores data, stops cleanly or is killed, and the current build continues with exact results.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startKafka } from '@ottla/testing'
import { onTestFinished, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { startPostgres } from '../connect/servers/postgres.ts'
import { RELEASES } from '../harness/releases.ts'
import { capture, mirror } from './checks/outside.ts'
import { saveFixture } from './fixtures.ts'
import { SELF_CONTAINED_CHECKS, storeWithRelease, verifyWithCurrentBuild } from './upgrade.ts'

const cases = RELEASES.flatMap((release) => (['SIGTERM', 'SIGKILL'] as const).map((signal) => ({ release, signal })))
const newProjectDir = (): string => mkdtempSync(join(tmpdir(), 'interop-upgrade-'))

test.for(cases)('the current build continues what $release stored before $signal', async ({ release, signal }) => {
  const postgres = await startPostgres()
  onTestFinished(postgres.stop)
  await using source = await startKafka({ topics: [{ name: 'mirrored', partitions: 1 }] })
  const checks = [...SELF_CONTAINED_CHECKS, capture(postgres), mirror(source.bootstrapServers)]
  const dir = newProjectDir()
  const options = { registryPort: await freePort() }
  await storeWithRelease(dir, release, signal, checks, options)
  await verifyWithCurrentBuild(dir, checks, options)
})

if (process.env['UPDATE_FIXTURES'] !== undefined) {
  test.for(RELEASES)('writes the fixture of %s', async (release) => {
    const dir = newProjectDir()
    await storeWithRelease(dir, release, 'SIGKILL', SELF_CONTAINED_CHECKS)
    await saveFixture(release, dir)
  })
}
