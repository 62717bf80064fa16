export type { TieringSettings } from './context.ts'
export { Tiering } from './tiering.ts'
