/** One entry of the audit log, beside the list. */
import type { VNode } from 'preact'
import type { AuditEntry } from '../../../src/operation-types.ts'
import { count, moment } from '../../format.ts'
import { parseJson } from '../../json.ts'
import { Close } from '../../parts/close.tsx'
import { JsonTree } from '../../parts/json-tree.tsx'
import { actionOf } from './words.ts'

export function Entry({ entry }: { readonly entry: AuditEntry }): VNode {
  const { time, firstTime, count: times, principal, host, broker, api, errors, result, details } = entry
  const facts = [
    ['Time', moment(time)],
    ['Repeated', times > 1 ? `${count(times)} times since ${moment(firstTime)}` : ''],
    ['User', principal],
    ['Address', host],
    ['Request', `${api} to broker ${broker}`],
    ['Errors', errors.join(', ')],
  ].filter(([, value]) => value !== '')
  const json = parseJson(details)
  return (
    <aside class="detail" aria-label="Selected entry">
      <div class="bar">
        <h2>{actionOf(entry)}</h2>
        <span class="end" />
        <Close parameter="entry" />
      </div>
      <ul class="tree">
        {facts.map(([name, value]) => (
          <li key={name}>
            <span class="step">{name}</span>
            <span>{value}</span>
          </li>
        ))}
      </ul>
      <h3>
        {result === 'login failed'
          ? 'Reason'
          : details.startsWith('[')
            ? 'Missing permissions'
            : 'The request, without values'}
      </h3>
      {json === null ? (
        <pre class="data" tabIndex={0}>
          {details}
        </pre>
      ) : (
        <JsonTree json={json} />
      )}
    </aside>
  )
}
