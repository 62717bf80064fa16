/** Option rules that several parts share, with the names of the options in KafkaJS, librdkafka and Java. */
import { type OptionRule, option } from '@ottla/base'

const { anyOf, arrayOf, knownAs } = option

export const AUTO_CREATION: OptionRule = knownAs(option.boolean, 'allow.auto.create.topics')
export const TOPICS: OptionRule = arrayOf(anyOf(option.string, option.object))
export const EACH_RECORD: OptionRule = knownAs(option.function, 'eachMessage')
export const AT_LEAST_ONE: OptionRule = {
  expected: 'a number of at least 1',
  accepts: (value) => typeof value === 'number' && value >= 1,
}
export const CONCURRENCY: OptionRule = knownAs(AT_LEAST_ONE, 'partitionsConsumedConcurrently')
