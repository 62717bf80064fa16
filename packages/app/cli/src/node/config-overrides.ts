/** Previews the configs with which a metadata recovery suspends the deletion of records. */
import { shellQuote } from '@ottla/base/escape'
import { RETENTION_SUSPENDED_CONFIG } from '@ottla/protocol'
import type { ConfigOverride } from '@ottla/server'
import { escapeControls } from '../output/print.ts'

export function formatOverrides(overrides: readonly ConfigOverride[]): string {
  if (overrides.length === 0) return ''
  const topics = [...Map.groupBy(overrides, ({ topic }) => topic)].map(([topic, configs]) => {
    const changes = configs.map(({ name, value }) => `${name}=${value}`)
    const undo = configs.map(({ name, previous }) =>
      previous === undefined ? `--reset ${shellQuote(name)}` : `${name}=${shellQuote(previous.trim())}`,
    )
    const command = escapeControls(`ottla config topic ${topic} ${undo.join(' ')}`)
    return `  ${escapeControls(topic)}: ${changes.join(', ')}\n    undo: ${command}\n`
  })
  return `
Retention and compaction are suspended, so that a reverted config cannot delete records. Keep this output.
Each undo command restores the last known values: check them, and run it before the disks fill.
${topics.join('')}  The health check reports the suspension until you end it, after the commands above:
    undo: ottla config broker default --reset ${RETENTION_SUSPENDED_CONFIG}
`
}
