// Runs in the browser, for each key of the results.
import type { Row } from '../live-page/page.ts'
import type { Sorted } from './tickets.ts'

export function rowOf(name: string, { team, text }: Sorted): Row {
  return { name, size: 1, text: `${team}: ${text}` }
}
