// Runs one seed. `Campaign` starts it in mount and PID namespaces of its own, so nothing outlives it.
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { Build } from './build.ts'
import type { SeedJob } from './campaign.ts'
import { createNodes } from './cluster.ts'
import { planOf } from './plan.ts'
import { Scenario } from './scenario.ts'

const { seed, rounds, plant, files, deletes, incident, outputDir, dir } = JSON.parse(process.argv[2]!) as SeedJob
const plan = planOf(seed, rounds, incident)
console.log(JSON.stringify(plan.cluster))
const options = { plan: plan.cluster, build: new Build(outputDir), dir, plant, files, deletes }
const scenario = new Scenario(options, await createNodes(options), seed)
await scenario.start()
for (const [index, round] of plan.rounds.entries()) {
  console.log(`\nround ${index + 1} at ${new Date().toISOString()}: ${JSON.stringify(round)}`)
  const result = await scenario.run(round)
  console.log(JSON.stringify(result))
  appendFileSync(join(dir, 'results.jsonl'), `${JSON.stringify(result)}\n`)
  if (result.outcome === 'failed') break
}
process.exit(0)
