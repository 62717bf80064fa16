/** Only for the simulator. It puts bugs into this class, to check that it finds them. */
export { PartitionControl } from './partitions.ts'
