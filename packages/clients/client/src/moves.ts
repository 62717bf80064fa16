/** Plans and executes partition reassignments. */
export { fetchPlacedPartitions } from './moves/placed.ts'
export {
  addedReplicas,
  type Move,
  nameOf,
  type PlacedPartition,
  type PlanBroker,
  planDrain,
  planRebalance,
} from './moves/plan.ts'
export { copiedBytes, type MoveOptions, runMoves } from './moves/run.ts'
export { removeThrottle, setThrottle } from './moves/throttle.ts'
