/** One entry of the audit log, beside the list. */
import type { VNode } from 'preact'
import type { AuditEntry } from '../../../src/operation-types.ts'
import { CloseButton } from '../../components/close.tsx'
import { JsonTree } from '../../components/json-tree.tsx'
import { formatCount, formatTimestamp } from '../../format.ts'
import { parseJson } from '../../json.ts'
import { actionLabel } from './labels.ts'

export function Entry({ entry }: { readonly entry: AuditEntry }): VNode {
  const { time, firstTime, count: times, principal, host, broker, api, names, errors, details } = entry
  const properties = [
    ['Time', formatTimestamp(time)],
    ['Repeated', times > 1 ? `${formatCount(times)} times since ${formatTimestamp(firstTime)}` : ''],
    ['User', principal],
    ['Address', host],
    ['Resource', names.join(', ')],
    ['Request', api === '' ? '' : `${api} to broker ${broker}`],
    ['Errors', errors.join(', ')],
  ].filter(([, value]) => value !== '')
  return (
    <aside class="detail" aria-label="Selected entry">
      <div class="bar">
        <h2>{actionLabel(entry)}</h2>
        <span class="end" />
        <CloseButton parameter="entry" />
      </div>
      <ul class="tree">
        {properties.map(([name, value]) => (
          <li key={name}>
            <span class="step">{name}</span>
            <span>{value}</span>
          </li>
        ))}
      </ul>
      {details !== '{}' && <Details entry={entry} />}
    </aside>
  )
}

function Details({ entry: { result, details } }: { readonly entry: AuditEntry }): VNode {
  const json = parseJson(details)
  const title = details.startsWith('[') ? 'Missing permissions' : 'Request (values omitted)'
  return (
    <>
      <h3>{result === 'login failed' ? 'Reason' : result === 'dropped' ? 'Type of dropped events' : title}</h3>
      {json === null ? (
        <pre class="data" tabIndex={0}>
          {details}
        </pre>
      ) : (
        <JsonTree json={json} />
      )}
    </>
  )
}
