/** Displays the brokers, the throughput and the event log. */
import type { VNode } from 'preact'
import type { BrokerView, Snapshot } from '../src/messages.ts'
import { postToWorker } from './worker.ts'

export function Broker({ id, state, isActiveController, replicas }: BrokerView): VNode {
  const isDead = state === 'dead'
  return (
    <section class={`card broker ${state}`} aria-label={`Broker ${id}`}>
      <header>
        <h2>Broker {id}</h2>
        <span class="state">{isActiveController ? 'active controller' : state}</span>
        <button type="button" onClick={() => postToWorker({ type: isDead ? 'restart' : 'kill', broker: id })}>
          {isDead ? 'Restart' : 'Kill'}
        </button>
      </header>
      <table>
        <thead>
          <tr>
            <th>partition</th>
            <th>replica</th>
            <th>end offset</th>
          </tr>
        </thead>
        <tbody>
          {replicas.map(({ partition, role, endOffset }) => (
            <tr key={partition} class={role.replaceAll(' ', '-')}>
              <td>{partition}</td>
              <td>{role}</td>
              <td>{endOffset}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

export function History({ brokers, committed, events }: Snapshot): VNode {
  const highest = Math.max(4, ...committed)
  const bars = committed.map((count, index) => `M${index} ${highest}v${-count}h0.8v${count}z`).join('')
  return (
    <div class="pair">
      <section class="card">
        <h2>Records committed in the last 30 seconds</h2>
        <svg viewBox={`0 0 ${committed.length} ${highest}`} preserveAspectRatio="none" role="img">
          <title>A bar for each quarter of a second. A gap is a failover</title>
          <path d={bars} />
        </svg>
        {brokers.filter(({ state }) => state === 'dead').length > 1 && (
          <p class="warning">Writes need two of the three brokers. The producer waits until you restart one.</p>
        )}
      </section>
      <section class="card">
        <h2>What has happened</h2>
        {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
        <ol class="events" aria-label="Events" tabIndex={0}>
          {events.map(({ atMs, text }) => (
            <li key={`${atMs} ${text}`}>
              <span>{(atMs / 1000).toFixed(1)} s</span> {text}
            </li>
          ))}
        </ol>
      </section>
    </div>
  )
}
