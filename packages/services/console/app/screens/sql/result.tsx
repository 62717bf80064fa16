/** The rows of a query, and a chart of one of its numbers. */
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { SqlResult } from '../../../src/sql-types.ts'
import { Plot } from '../../components/plot.tsx'
import { exact, plural } from '../../format.ts'
import { chartOf, measuresOf } from './chart.ts'

export function Result({ result, isRunning }: { readonly result: SqlResult; readonly isRunning: boolean }): VNode {
  const { columns, rows, total, kind, isCaughtUp } = result
  const part = { whole: '', first: 'the first', table: 'the first', newest: 'the newest' }[kind]
  const amount = kind === 'first' ? `${part} ${exact(rows.length)} rows` : plural(total, 'row')
  return (
    <section aria-labelledby="result">
      <div class="bar">
        <h2 id="result">Result</h2>
        <span class="soft">
          {amount}
          {kind !== 'first' && total > rows.length && `, of which ${part} ${exact(rows.length)} are shown`}
        </span>
        {isRunning && <span class="is ok">{isCaughtUp ? 'Live' : 'Reads the existing records'}</span>}
      </div>
      <Chart result={result} />
      {rows.length > 0 && (
        <div class="rows" tabIndex={0}>
          <table aria-label="Result">
            <thead>
              <tr>
                {columns.map(({ name, isNumber }) => (
                  <th key={name} class={isNumber ? 'n' : ''}>
                    {name}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((row, at) => (
                <tr key={at}>
                  {row.map((cell, column) => (
                    <td key={column} class={`${columns[column]!.isNumber ? 'n' : ''} ${cell === null ? 'dim' : ''}`}>
                      {cell ?? 'null'}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  )
}

function Chart({ result }: { readonly result: SqlResult }): VNode | null {
  const chosen = useSignal('')
  const measures = measuresOf(result)
  const measure = measures.includes(chosen.value) ? chosen.value : measures.at(-1)
  if (measure === undefined || result.rows.length < 2) return null
  const { isLine, points } = chartOf(result, measure)
  const values = points.map(({ value }) => value ?? 0)
  const low = Math.min(0, ...values)
  const high = Math.max(0, ...values)
  const percent = (value: number): string => `${(100 * value) / (high - low || 1)}%`
  return (
    <figure>
      <figcaption>
        <label class="check">
          Chart of
          <select class="quiet" value={measure} onChange={({ currentTarget }) => (chosen.value = currentTarget.value)}>
            {measures.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
      </figcaption>
      {isLine ? (
        <>
          <Plot
            label={`${measure}, from ${low} to ${high}`}
            lines={[{ kind: 'read', values: points.map(({ value }) => (value === null ? null : value - low)) }]}
            height={140}
            minScale={high > low ? high - low : 1}
            format={(value) => String(Number((value + low).toPrecision(6)))}
          />
          <p class="ends dim">
            <span>{points[0]!.label}</span>
            <span>{points.at(-1)!.label}</span>
          </p>
        </>
      ) : (
        <div class="bars" role="img" aria-label={`${measure} of the first ${points.length} rows`}>
          {points.map(({ label, value }, at) => (
            <div key={at}>
              <span>{label}</span>
              <span>
                <i
                  style={{ marginLeft: percent(Math.min(0, value ?? 0) - low), width: percent(Math.abs(value ?? 0)) }}
                />
              </span>
            </div>
          ))}
        </div>
      )}
    </figure>
  )
}
