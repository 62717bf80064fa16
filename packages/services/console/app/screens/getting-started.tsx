import type { VNode } from 'preact'
import type { Overview } from '../../src/api-types.ts'
import { CopyableCommand } from '../components/command.tsx'
import { queryParam, withQuery } from '../state/route.ts'
import { StartDemo } from './demo.tsx'
import { snippets } from './snippets.ts'

/** Getting-started instructions for a cluster without topics. */
export function GettingStarted({ data: { bootstrap, command, user } }: { readonly data: Overview }): VNode {
  const chosen = snippets.find(({ id }) => id === queryParam('client')) ?? snippets[0]!
  return (
    <>
      <section aria-labelledby="connect">
        <h2 id="connect">Write your first record</h2>
        <p class="soft">
          Clients connect to <b class="data">{bootstrap}</b>. The topic appears on this page as soon as it exists.
        </p>
        <nav class="choice snippets" aria-label="Client">
          {snippets.map(({ id, title }) => (
            <a key={id} href={withQuery({ client: id })} aria-current={id === chosen.id ? 'true' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <CopyableCommand text={chosen.code.replaceAll('ADDRESS', bootstrap).replaceAll('COMMAND', command)} />
        {user !== null && (
          <p class="soft">
            This cluster requires authentication. Add your client's SASL and TLS settings. On the command line, add{' '}
            <code>--config client.properties</code>.
          </p>
        )}
      </section>
      <section aria-labelledby="look">
        <h2 id="look">Or look around first</h2>
        <p class="soft">
          A small shop writes orders and payments. One of its consumers is slow, and some payments fail.
        </p>
        <p class="bar tools">
          <StartDemo />
        </p>
      </section>
    </>
  )
}
