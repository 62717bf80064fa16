/** Transformations that change the topic. */

import { LruCache } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { string } from '../config/key.ts'
import { ConfigError, DataError } from '../errors.ts'
import { dateFormat } from './date-format.ts'
import { recordTransformation, type TransformationType } from './transformation.ts'

const regexConfig = {
  regex: string('A regular expression for the topics to reroute. It must match the entire name.'),
  replacement: string('The new topic name. `$1` refers to the first capture group.'),
}

export const regexRouter: TransformationType = recordTransformation(
  'RegexRouter',
  regexConfig,
  ({ regex, replacement }) => {
    const topicOf = createReplacer(regex, replacement)
    return (record) => ({ ...record, topic: topicOf(record.topic) ?? record.topic })
  },
)

/** Names can come from records, so the cache is limited. */
const MAX_CACHED_NAMES = 1000

/**
 * The returned function yields null unless the whole name matches. `$1` and `${name}` are groups. Throws a ConfigError.
 */
export function createReplacer(regex: string, replacement: string): (name: string) => string | null {
  const pattern = compilePattern(regex)
  const replaced = (name: string): string => {
    try {
      return pattern.replaceAll(name, replacement)
    } catch (error) {
      throw new DataError(`Invalid replacement: ${(error as Error).message}`)
    }
  }
  const known = new LruCache<string, string | null>({ maxSize: MAX_CACHED_NAMES })
  return (name) => known.getOrCompute(name, () => (pattern.matches(name) ? replaced(name) : null))
}

function compilePattern(regex: string): Pattern {
  try {
    // The first call refuses a pattern such as `a)(b`, which the brackets would make valid.
    return new Pattern(`^(?:${Pattern.ofConfig(regex).source})$`)
  } catch (error) {
    throw new ConfigError(`Invalid regex: ${(error as Error).message}`)
  }
}

const timestampConfig = {
  'topic.format': string('The new topic name, which may contain `${topic}` and `${timestamp}`.', {
    default: '${topic}-${timestamp}',
  }),
  'timestamp.format': string('The timestamp pattern, such as `yyyyMMdd`. Timestamps are formatted in UTC.', {
    default: 'yyyyMMdd',
  }),
}

export const timestampRouter: TransformationType = recordTransformation(
  'TimestampRouter',
  timestampConfig,
  (config) => {
    const format = dateFormat(config['timestamp.format'])
    return (record) => {
      if (record.timestamp === null) throw new DataError('TimestampRouter requires records with a timestamp')
      const parts: Readonly<Record<string, string>> = {
        topic: record.topic,
        timestamp: format.write(new Date(record.timestamp)),
      }
      const topic = config['topic.format'].replaceAll(/\$\{(topic|timestamp)\}/g, (_, name: string) => parts[name]!)
      return { ...record, topic }
    }
  },
)
