import { shellQuote } from '@ottla/base/escape'
import type { VNode } from 'preact'
import { overview } from '../state/overview.ts'
import { CopyableCommand } from './command.tsx'

/** Explains an empty list of topics to a user whom ACLs restrict. */
export function NoVisibleTopics(): VNode {
  const { user = null, command = 'ottla' } = overview.value.data ?? {}
  const name = (user ?? 'User:ANONYMOUS').replace(/^User:/, '')
  return (
    <section>
      <h2>You are not authorized to see any topic</h2>
      <p class="soft">The cluster may have topics that its ACLs hide from you. An administrator can grant access:</p>
      <CopyableCommand text={`${command} acl add read --user ${shellQuote(name)} --topic TOPIC`} />
    </section>
  )
}
