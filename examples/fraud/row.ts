// Runs in the browser, for each key of the results.
import type { Row } from '../live-page/page.ts'
import type { Activity } from './fraud.ts'

export function rowOf(card: string, { countries, amount }: Activity): Row {
  return { name: `Card ${card}`, size: amount, text: `€ ${amount} in ${countries.join(', ')}`, isAlarm: true }
}
