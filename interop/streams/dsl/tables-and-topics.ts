// More of the topologies in `harness/java/Topologies.java`: sources, sinks, and tables with stores or versions.
import { topic } from '@ottla/client'
import {
  keyValueStore,
  type StreamsBuilder,
  TimeWindows,
  type TopicNameExtractor,
  UnlimitedWindows,
  type ValueTransformer,
  type Windowed,
} from '@ottla/streams'
import { counts, out, text, words } from './topologies.ts'

const wordTopic = topic('words', text)
const more = topic('more', text)
const withStart = ({ key, window }: Windowed<string>): string => `${key}@${window.start}`
const byKey: TopicNameExtractor<string, string | null> = (key, _value, { origin }) =>
  origin.topic + (key === 'a' ? '-a' : '-rest')

const addBefore: ValueTransformer<string, string, string> = (context) => {
  const values = context.getStateStore<string, string>('before')
  return (key, value) => {
    const before = values.get(key)
    values.put(key, value)
    return `${before}>${value}`
  }
}

export const tablesAndTopics: Readonly<Record<string, (builder: StreamsBuilder) => void>> = {
  repartition: (builder) => {
    const letters = words(builder).selectKey((_key, value) => value?.slice(0, 1))
    letters.repartition().groupByKey().count().toStream().to(counts)
    letters.repartition({ name: 'spread', numberOfPartitions: 3 }).to(topic('spread', text))
  },
  'topics by a pattern and for each record': (builder) => builder.stream(/words|more/, text).to(byKey),
  'times from the values': (builder) =>
    builder
      .stream(wordTopic, {
        timestampExtractor: ({ value, timestamp }) => (value === null ? -1 : timestamp + 20 * value.length),
      })
      .groupByKey()
      .windowedBy(new TimeWindows({ sizeMs: 100 }))
      .count()
      .toStream(withStart)
      .to(counts),
  'unlimited windows': (builder) =>
    words(builder)
      .groupByKey()
      .windowedBy(new UnlimitedWindows({ startMs: 500 }))
      .count()
      .toStream(withStart)
      .to(counts),
  'stored steps of tables': (builder) => {
    const kept = builder.table(wordTopic).filter((_key, value) => !value.startsWith('a'), { store: 'kept' })
    kept.toStream().to(topic('kept', text))
    kept
      .mapValues((value) => `${value}!`, { store: 'loud' })
      .groupBy((key, value) => [value, key])
      .count()
      .toStream()
      .to(counts)
  },
  'transformed values': (builder) => {
    builder.addStateStore(keyValueStore('before', text))
    const newest = builder.table(wordTopic)
    newest
      .transformValues(addBefore, { stores: ['before'] })
      .toStream()
      .to(out)
    builder
      .stream(more)
      .join(newest.transformValues(addBefore, { store: 'stored', stores: ['before'] }), (one, other) => one + other)
      .to(topic('joined', text))
  },
  'global store': (builder) => {
    const keys = keyValueStore('by-value', text)
    builder.addGlobalStore(keys, more, (context) => ({ key, value }) => {
      if (value !== null) context.getStateStore(keys).put(value, key)
    })
    words(builder)
      .process<string, string | null>((context) => (record) => {
        if (record.value !== null) context.forward({ ...record, value: context.getStateStore(keys).get(record.value) })
      })
      .to('out')
  },
  'versioned table': (builder) => {
    const newest = builder.table(wordTopic, { store: 'versions', historyRetentionMs: 150 })
    const kept = newest.filter((_key, value) => !value.startsWith('a'))
    kept.toStream().to(topic('kept', text))
    builder
      .stream(more)
      .leftJoin(
        kept.mapValues((value) => `${value}!`),
        (one, other) => `${one}+${other}`,
      )
      .to(topic('joined', text))
    newest
      .groupBy((key, value) => [value, key])
      .count()
      .toStream()
      .to(counts)
  },
  'joins of versioned tables': (builder) => {
    const newest = words(builder).toTable({ store: 'versions', historyRetentionMs: 200 })
    const others = builder.table(more, { store: 'more-versions', historyRetentionMs: 1000 })
    newest
      .outerJoin(others, (word, other) => `${word}/${other}`)
      .toStream()
      .to(out)
    others
      .join(
        newest,
        (_key, value) => value.slice(0, 1),
        (word, other) => `${word}+${other}`,
      )
      .toStream()
      .to(topic('foreign', text))
  },
  'join with a grace period': (builder) => {
    const others = builder.table(more, { store: 'versions', historyRetentionMs: 400 })
    words(builder)
      .join(others, (word, other) => `${word}+${other}`, { name: 'patient', gracePeriodMs: 100 })
      .to(out)
    words(builder)
      .filter((key) => key !== null)
      .leftJoin(others, (word, other) => `${word}-${other}`, { gracePeriodMs: 30 })
      .to(topic('left', text))
  },
}
