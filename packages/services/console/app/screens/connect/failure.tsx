import type { VNode } from 'preact'
import { CopyableCommand } from '../../components/command.tsx'
import { type FailedCall, FailureNotice } from '../../components/notice.tsx'
import { capitalize } from '../../format.ts'
import { overview } from '../../state/overview.ts'

/** If no worker responds, explains how to start one. */
export function ConnectFailure({ text, code }: FailedCall): VNode {
  const { command = 'ottla', bootstrap = '' } = overview.value.data ?? {}
  if (code === 'NO_CONNECT') {
    return (
      <section class="empty">
        <h2>This console does not manage connectors</h2>
        <p>{text}.</p>
      </section>
    )
  }
  if (code !== 'NO_WORKER') return <FailureNotice text={text} />
  return (
    <section class="empty">
      <h2>Kafka Connect is not running</h2>
      <p>{capitalize(text)}. To start a worker, run:</p>
      <CopyableCommand text={`${command} connect start -b ${bootstrap}`} />
    </section>
  )
}
