// Runs the same checks against Apache Kafka first, and then against Ottla. `--server 4.4.0` or `--server ottla` chooses only one.
import { rmSync } from 'node:fs'
import { askedServer, runChecks, version } from './checks.ts'
import { freshKafka } from './targets/kafka.ts'
import { freshStart } from './targets/ottla.ts'
import type { Target, TargetName } from './targets/target.ts'

/** All checks of a server share one node, which has `settings`. A check throws an error if it fails. */
export async function checkBothServers(
  checks: Readonly<Record<string, (target: Target) => Promise<void>>>,
  settings: Readonly<Record<string, string>> = {},
): Promise<void> {
  // With the short session of other tests, a busy machine would fence the broker.
  const all = { 'broker.session.timeout.ms': '60000', ...settings }
  let running: { readonly name: TargetName; readonly started: Promise<Target> } | null = null
  const stop = async (): Promise<void> => {
    // The checks have already reported a server that did not start.
    const target = await running?.started.catch(() => undefined)
    if (target === undefined) return
    await target.kill()
    rmSync(target.dir, { recursive: true, force: true })
  }
  const serverOf = async (name: TargetName): Promise<Target> => {
    if (running?.name !== name) {
      await stop()
      running = { name, started: name === 'kafka' ? freshKafka(version, all) : freshStart(all) }
    }
    return await running.started
  }
  const names: TargetName[] =
    askedServer === undefined ? ['kafka', 'ottla'] : [askedServer === 'ottla' ? 'ottla' : 'kafka']
  const named = names.flatMap((server) =>
    Object.entries(checks).map(
      ([name, check]) => [`${server}: ${name}`, async () => check(await serverOf(server))] as const,
    ),
  )
  await runChecks(Object.fromEntries(named), stop)
}
