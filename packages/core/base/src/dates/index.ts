export { DatePattern } from './date-pattern.ts'
export { TimeZone } from './time-zone.ts'
