import type { VNode } from 'preact'
import { overview } from '../state/overview.ts'
import { CopyableCommand } from './command.tsx'

/** The command that does the same as the page. `args` must already be quoted for a shell. */
export function CliEquivalent({ args }: { readonly args: string }): VNode {
  const { command = 'ottla', bootstrap = '', user = null } = overview.value.data ?? {}
  const login = user === null ? '' : ' --config client.properties'
  return (
    <>
      <p class="soft">From the command line:</p>
      <CopyableCommand text={`${command} ${args} -b ${bootstrap}${login}`} />
    </>
  )
}
