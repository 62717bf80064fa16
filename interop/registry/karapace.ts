// Runs tests of Karapace with pytest, and compares their results with a list of known differences.

import { basename, dirname, join } from 'node:path'
import { expect } from 'vitest'
import { runCommand } from '../harness/process.ts'

/** A name without brackets stands for all cases of a test. */
export interface Difference {
  readonly reason: string
  readonly tests: readonly string[]
}

interface Suite {
  /** Files or folders in `tests/integration`. */
  readonly files: readonly string[]
  /** The path of the file with the fixtures. */
  readonly plugin: string
  readonly env: Readonly<Record<string, string>>
  readonly differences: readonly Difference[]
}

const PYTEST = '-m pytest --noconftest -o addopts= --import-mode=importlib -q --tb=short --show-capture=no'

export async function checkKarapace(checkout: string, { files, plugin, env, differences }: Suite): Promise<void> {
  const paths = files.map((name) => join(checkout, 'tests', 'integration', name))
  const { stdout, stderr } = await runCommand(
    process.env['PYTHON'] ?? 'python3',
    [...PYTEST.split(' '), '-p', basename(plugin, '.py'), ...paths],
    {
      timeoutMs: 1_800_000,
      env: { ...env, PYTHONPATH: [dirname(plugin), import.meta.dirname, join(checkout, 'src'), checkout].join(':') },
    },
  )
  const results = Array.from(
    stdout.matchAll(/^RESULT (.*)$/gm),
    ([, line]) => JSON.parse(line!) as [string, 'passed' | 'failed' | 'skipped', string],
  )
  expect(
    results.map(([, outcome]) => outcome),
    stdout + stderr,
  ).toContain('passed')
  console.log(stdout.trimEnd().split('\n').at(-1))
  for (const [id, outcome, text] of results) {
    const name = id.split('::')[1]!
    const isKnown = differences.some(({ tests }) => tests.includes(name) || tests.includes(name.split('[')[0]!))
    if (isKnown) expect.soft(outcome, `${name} is listed as a difference`).toBe('failed')
    else expect.soft(outcome, `${name}\n${text}`).not.toBe('failed')
  }
}
