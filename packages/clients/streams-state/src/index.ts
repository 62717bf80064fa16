export type { TableCheckpoint } from './checkpoints.ts'
export { StateDir } from './state-dir.ts'
export type { Checkpoint, StateTable } from './state-table.ts'
