/** The error states of the schema pages. */

import type { VNode } from 'preact'
import type { SchemaProblem } from '../../../src/schema-types.ts'
import { CopyableCommand } from '../../components/command.tsx'
import { type FailedCall, FailureNotice } from '../../components/notice.tsx'
import { capitalize } from '../../format.ts'
import { overview } from '../../state/overview.ts'

/** Compatibility violations, each with its location in the schema. */
export function Problems({ problems }: { readonly problems: readonly SchemaProblem[] }): VNode {
  return (
    <ul class="problems">
      {problems.map(({ message, rule, path }) => (
        <li key={`${message} ${path}`}>
          <p>{capitalize(message)}</p>
          {rule !== null && (
            <p class="data soft">
              {rule} at {path}
            </p>
          )}
        </li>
      ))}
    </ul>
  )
}

/** If no registry responds, explains how to start one. */
export function RegistryFailure({ text, code }: FailedCall): VNode {
  const { command = 'ottla', bootstrap = '' } = overview.value.data ?? {}
  if (code === 'NO_SCHEMAS') {
    return (
      <section class="empty">
        <h2>You are not authorized to view schemas</h2>
        <p>{text}.</p>
      </section>
    )
  }
  if (code === 'NO_REGISTRY') {
    return (
      <section class="empty">
        <h2>No schema registry</h2>
        <p>{capitalize(text)}.</p>
      </section>
    )
  }
  if (code !== 'REGISTRY_UNREACHABLE') return <FailureNotice text={text} />
  return (
    <section class="empty">
      <h2>The schema registry is unreachable</h2>
      <p>{capitalize(text)}. To start a registry, run:</p>
      <CopyableCommand text={`${command} registry -b ${bootstrap}`} />
    </section>
  )
}
