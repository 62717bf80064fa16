import type { VNode } from 'preact'
import { formatCount } from '../format.ts'
import { queryParam, withQuery } from '../state/route.ts'

interface ChoiceProps {
  readonly label: string
  /** The query parameter that stores the selection. */
  readonly name: string
  /** The option with the id '' is the default. `amount` is null while it is unknown. */
  readonly options: readonly { readonly id: string; readonly label: string; readonly amount?: number | null }[]
}

/** A row of links that selects one option. */
export function ChoiceLinks({ label, name, options }: ChoiceProps): VNode {
  const chosen = options.some(({ id }) => id === queryParam(name)) ? queryParam(name) : ''
  return (
    <nav class="choice" aria-label={label}>
      {options.map(({ id, label: words, amount }) => (
        <a key={id} href={withQuery({ [name]: id })} aria-current={id === chosen ? 'true' : undefined}>
          {words} {amount !== undefined && <span>{formatCount(amount)}</span>}
        </a>
      ))}
    </nav>
  )
}
