import { Pattern } from '@ottla/base/pattern'
import { CliError } from '@ottla/host/process'

/** The pattern of an option that selects topics. */
export function topicPattern(source: string): Pattern {
  try {
    return Pattern.ofConfig(source)
  } catch (error) {
    throw new CliError(`${source} is an invalid regex: ${(error as Error).message}`)
  }
}
