import type { VNode } from 'preact'
import { Command } from '../../parts/command.tsx'
import { Failure } from '../../parts/notice.tsx'
import { overview } from '../../state/overview.ts'

/** Without a worker, the page says how to start one. */
export function ConnectFailure({ text }: { readonly text: string }): VNode {
  const { command = 'ottla', bootstrap = '' } = overview.value.data ?? {}
  if (/^(Connectors can read the files|This cluster has no worker)/.test(text)) {
    return (
      <section class="empty">
        <h2>This console does not manage connectors</h2>
        <p>{text}.</p>
      </section>
    )
  }
  if (!text.startsWith('no worker')) return <Failure text={text} />
  return (
    <section class="empty">
      <h2>Kafka Connect does not run here</h2>
      <p>{text.replace('no worker', 'No worker')}. This command starts one:</p>
      <Command text={`${command} connect start -b ${bootstrap}`} />
    </section>
  )
}
