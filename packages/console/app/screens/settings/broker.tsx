import type { VNode } from 'preact'
import { SettingsTable } from './settings-table.tsx'

export function Broker({ name }: { readonly name: string }): VNode {
  return (
    <>
      <div class="head">
        <h1>Settings of broker {name}</h1>
      </div>
      <p class="facts">
        <a class="link" href="/cluster">
          All brokers
        </a>
      </p>
      <SettingsTable path={`/api/brokers/${name}/settings`} />
    </>
  )
}
