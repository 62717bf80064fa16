import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startKafka } from './testing.ts'

const ROOT = join(import.meta.dirname, '..', '..', '..', '..')

it('runs the code on the front page', async () => {
  await using kafka = await startKafka()
  const [, code] = /```ts\n(.*?)```/s.exec(readFileSync(join(ROOT, 'README.md'), 'utf8'))!
  const args = ['--input-type=module-typescript', '-e', code!.replace('localhost:9092', kafka.bootstrapServers)]
  const child = spawn(process.execPath, args, { cwd: ROOT, stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const printed = await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])
  expect(String(printed[0])).toMatch(/^anna .*12/)
})
