/** Exported for the simulator, which injects bugs to test its own checkers. */

export { BalancerMoves } from './balancer-moves.ts'
export { PartitionControl } from './partitions.ts'
