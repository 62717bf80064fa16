/** The rows of a query, and a chart of one of its numbers. */
import type { VNode } from 'preact'
import type { SqlResult } from '../../../src/sql-types.ts'
import { formatExact, plural } from '../../format.ts'
import { shownPart } from './chart.ts'
import { ResultChart } from './result-chart.tsx'

interface ResultProps {
  readonly result: SqlResult
  readonly isRunning: boolean
  readonly isComplete: boolean
}

export function Result({ result, isRunning, isComplete }: ResultProps): VNode {
  const { columns, rows, total, kind, isCaughtUp } = result
  const part = `the ${shownPart(result)}`
  const amount = kind === 'first' ? `Showing ${part} ${formatExact(rows.length)} rows` : plural(total, 'row')
  return (
    <section aria-labelledby="result">
      <div class="bar">
        <h2 id="result">Result</h2>
        <span class="soft">
          {amount}
          {kind !== 'first' && total > rows.length && `, showing ${part} ${formatExact(rows.length)}`}
        </span>
        {isRunning && <span class="is ok">{isCaughtUp ? 'Live' : 'Catching up'}</span>}
        {!isRunning && !isComplete && <span class="is warn">Stopped, so the result may be incomplete</span>}
      </div>
      <ResultChart result={result} />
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
              {rows.map((row, index) => (
                <tr key={index}>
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
