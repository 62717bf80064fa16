import { InvalidArgumentError } from 'commander'

/** Reads a port from the command line. */
export function parsePortOption(text: string): number {
  const value = Number(text)
  if (!/^\d{1,5}$/.test(text) || value > 65_535) {
    throw new InvalidArgumentError('The port must be a number from 0 to 65535.')
  }
  return value
}
