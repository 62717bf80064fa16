/** Option rules that several parts share, with the names of the options in KafkaJS, librdkafka and Java. */
import { type OptionRule, option } from '@ottla/base'

const { anyOf, arrayOf, knownAs } = option

export const AUTO_CREATION_RULE: OptionRule = knownAs(option.boolean, 'allow.auto.create.topics')
export const TOPICS_RULE: OptionRule = arrayOf(anyOf(option.string, option.object))
export const EACH_RECORD_RULE: OptionRule = knownAs(option.function, 'eachMessage')
export const AT_LEAST_ONE: OptionRule = {
  expected: 'a number of at least 1',
  accepts: (value) => typeof value === 'number' && value >= 1,
}
export const CONCURRENCY_RULE: OptionRule = knownAs(AT_LEAST_ONE, 'partitionsConsumedConcurrently')
