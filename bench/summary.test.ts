import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { Row } from './report.ts'
import { writeSummary } from './summary.ts'

function latency(what: string, kafka: number, ottla: number): Row {
  return { what, policy: '-', better: 'less', goal: 0.5, overloadedFrom: 1000, kafka: [kafka], ottla: [ottla] }
}

function report(...rows: Row[]): { page: string; chart: string } {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-report-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const file = join(dir, 'page.md')
  writeSummary(file, rows, { day: '2026-01-01', minutes: 9 })
  return { page: readFileSync(file, 'utf8'), chart: readFileSync(join(dir, 'page.svg'), 'utf8') }
}

it('shows a very small ratio as a finite lead', () => {
  const { page, chart } = report(latency('fast', 500, 2), latency('slow', 10, 20))
  expect(page).toMatch(/^\| fast \|.*\| 250× \|/m)
  expect(page).toMatch(/^\| slow \|.*\| 0\.50× \|/m)
  expect(chart).toContain('>250.0×<')
})

it('marks a row in which Apache Kafka was overloaded, and leaves it out of the chart and the sentences', () => {
  const { page, chart } = report(latency('queue', 1000, 1), latency('usual', 40, 10))
  expect(page).toMatch(/^\| queue \|.*\| not counted: Kafka was overloaded \|/m)
  expect(page).toContain('in 1 of these 2 measurements')
  expect(chart).not.toContain('queue')
})

it('claims no lead in a row in which each server wins a pair', () => {
  const { page, chart } = report({ ...latency('noisy', 0, 0), kafka: [500, 50, 50], ottla: [90, 10, 90] })
  expect(page).toMatch(/^\| noisy \|.*\| unclear \|/m)
  expect(chart).not.toContain('noisy')
})
