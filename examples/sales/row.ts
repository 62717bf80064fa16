// Runs in the browser, for each key of the results.
import type { Row } from '../live-page/page.ts'
import type { Sales } from './sales.ts'

export function rowOf(name: string, { total, orders }: Sales): Row {
  return { name, size: total, text: `€ ${total} from ${orders} orders` }
}
