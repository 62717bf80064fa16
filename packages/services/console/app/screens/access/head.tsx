import type { ComponentChildren, VNode } from 'preact'
import { type FailedCall, FailureNotice } from '../../components/notice.tsx'
import { Tabs } from '../../components/tabs.tsx'

const TABS = [
  { title: 'ACLs', href: '/access' },
  { title: 'Users', href: '/access/users' },
  { title: 'Check', href: '/access/check' },
]

export function AccessFailure({ text, code }: FailedCall): VNode {
  if (code !== 'CLUSTER_AUTHORIZATION_FAILED') return <FailureNotice text={text} />
  return (
    <section class="empty">
      <h2>You are not authorized to view users and ACLs</h2>
      <p>Ask an administrator for DESCRIBE on the cluster.</p>
    </section>
  )
}

/** `children` are the header's buttons. */
export function AccessHeader({ children }: { readonly children?: ComponentChildren }): VNode {
  return (
    <>
      <div class="head">
        <h1>Access</h1>
        <span class="end" />
        {children}
      </div>
      <Tabs label="Access" tabs={TABS} />
    </>
  )
}
