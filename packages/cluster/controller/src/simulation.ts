/** Exported for the simulator, which injects bugs to test its own checkers. */
export { PartitionControl } from './partitions.ts'
