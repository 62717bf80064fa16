export type { TableMark } from './marks.ts'
export { StateDir } from './state-dir.ts'
export type { Mark, StateTable } from './state-table.ts'
