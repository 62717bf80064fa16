// Runs in the browser, for each key of the results.
import type { Row } from '../live-page/page.ts'
import type { Average } from './sensors.ts'

export function rowOf(name: string, { degrees, isTooHot }: Average): Row {
  return { name, size: degrees, text: `${degrees.toFixed(1)} °C${isTooHot ? ': too hot' : ''}`, isAlarm: isTooHot }
}
