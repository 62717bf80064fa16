import { InvalidArgumentError } from 'commander'

/** The Commander parser for a partition number. */
export function parsePartitionNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Partitions are numbered 0, 1, 2 and so on.')
  return Number(text)
}
