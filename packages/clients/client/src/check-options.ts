import { type OptionRules, optionsProblem } from '@ottla/base'
import { KafkaError } from './errors.ts'

/** Throws a KafkaError INVALID_ARGUMENT for an option that is unknown, missing or of the wrong type. */
export function checkOptions<Options>(owner: string, options: Options, rules: OptionRules<NoInfer<Options>>): void {
  const problem = optionsProblem(owner, options, rules)
  if (problem !== null) throw new KafkaError('INVALID_ARGUMENT', problem)
}
