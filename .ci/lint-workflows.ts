// Checks the GitHub workflows with actionlint.
import { spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { condaFolder } from '../interop/harness/cache.ts'

const actionlint = join(condaFolder('actionlint'), 'bin', 'actionlint')
const files = globSync('.github/workflows/*.yml')
const failed = files.filter((file) => spawnSync(actionlint, [file], { stdio: 'inherit' }).status !== 0)
console.log(`${files.length - failed.length} passed, ${failed.length} failed`)
process.exitCode = failed.length === 0 ? 0 : 1
