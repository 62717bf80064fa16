// The same topologies as in `harness/java/Topologies.java`. Java's `groupBy` keeps tombstones, like `selectKey` here.
import { string, type Topic, topic } from '@ottla/client'
import {
  JoinWindows,
  type KStream,
  keyValueStore,
  long,
  type Processor,
  SessionWindows,
  SlidingWindows,
  type StreamsBuilder,
  sessionWindowed,
  TimeWindows,
  Topology,
  untilTimeLimit,
  untilWindowCloses,
  windowed,
} from '@ottla/streams'

export const text: Pick<Topic<string, string>, 'key' | 'value'> = { key: string(), value: string() }
const numbers = { key: string(), value: long() }
export const out: Topic<string, string> = topic('out', text)
export const counts: Topic<string, number> = topic('out', numbers)

/** Typed as in Java, although the input has tombstones. */
export const words = (builder: StreamsBuilder): KStream<string, string> =>
  builder.stream(topic('words', text)) as KStream<string, string>

export const topologies: Readonly<Record<string, (builder: StreamsBuilder) => void>> = {
  stateless: (builder) =>
    words(builder)
      .filter((_key, value) => value !== null)
      .filterNot((_key, value) => value.startsWith('c'))
      .mapValues((value) => value.toUpperCase())
      .flatMapValues((value) => [value, `${value}!`])
      .peek(() => {})
      .selectKey((_key, value) => value.slice(0, 1))
      .flatMap((key, value) => [
        [key, value],
        [value, key],
      ])
      .map((key, value) => [`${key}1`, value])
      .to(out),
  'named steps': (builder) => {
    const input = builder.stream(topic('words', text), { name: 'input' })
    input.filter((_key, value) => value !== null, { name: 'present' }).to(out, { name: 'output' })
    input.forEach(() => {}, { name: 'look' })
  },
  'split and merge': (builder) => {
    const { a, long, rest } = words(builder).split(
      {
        a: (_key, value) => value?.startsWith('a') ?? false,
        long: (_key, value) => value?.length > 4,
        rest: true,
      },
      { name: 'by-letter-' },
    )
    a.mapValues((value) => `a:${value}`, text)
      .merge(long)
      .to(out)
    rest.to(topic('rest', text))
  },
  'count by key': (builder) => words(builder).groupByKey().count().toStream().to(counts),
  'count by value': (builder) =>
    words(builder)
      .filter((_key, value) => value !== null)
      .groupBy((_key, value) => value)
      .count({ store: 'counts' })
      .toStream()
      .to(counts),
  'named group': (builder) => {
    const grouped = words(builder)
      .filter((_key, value) => value !== null)
      .groupBy((_key, value) => value.slice(0, 1), { name: 'letters' })
    grouped.count().toStream().to(counts)
    grouped
      .reduce((one, other) => `${one},${other}`)
      .toStream()
      .to(topic('lists', text))
  },
  reduce: (builder) =>
    words(builder)
      .groupByKey()
      .reduce((one, other) => (other === 'cherry' ? (null as never) : one + other))
      .toStream()
      .to(out),
  aggregate: (builder) =>
    words(builder)
      .groupByKey()
      .aggregate(
        () => '',
        (key, value, all) => all + key + value,
        { value: string() },
      )
      .filter((_key, value) => value.length < 20)
      .mapValues((value) => `${value}.`)
      .toStream()
      .to(out),
  'tumbling windows': (builder) =>
    words(builder)
      .groupByKey()
      .windowedBy(new TimeWindows({ sizeMs: 100, graceMs: 50 }))
      .count()
      .toStream()
      .to(topic('out', { key: windowed(string(), { sizeMs: 100 }), value: long() })),
  'hopping windows': (builder) =>
    words(builder)
      .selectKey(() => 'all')
      .groupByKey()
      .windowedBy(new TimeWindows({ sizeMs: 100, advanceMs: 30 }))
      .reduce((one, other) => one + other, { store: 'joined' })
      .toStream()
      .map((key, value) => [`${key.key}@${key.window.start}`, value])
      .to(out),
  'sliding windows': (builder) =>
    words(builder)
      .groupByKey()
      .windowedBy(new SlidingWindows({ timeDifferenceMs: 60, graceMs: 80 }))
      .count()
      .toStream()
      .to(topic('out', { key: windowed(string(), { sizeMs: 60 }), value: long() })),
  'sliding windows with values': (builder) =>
    words(builder)
      .selectKey(() => 'all')
      .groupByKey()
      .windowedBy(new SlidingWindows({ timeDifferenceMs: 100, graceMs: 20 }))
      .reduce((one, other) => (one.length > 40 ? (null as never) : one + other.slice(0, 2)), { store: 'joined' })
      .toStream()
      .map((key, value) => [`${key.key}@${key.window.start}-${key.window.end}`, value])
      .to(out),
  processors: (builder) => {
    const seen = keyValueStore('seen', text)
    const collect: Processor<string, string, string, string> = (context) => {
      const values = context.getStateStore(seen)
      context.schedule(100, 'STREAM_TIME', (timestamp) => {
        for (const [key, value] of values.all()) {
          context.forward({ key, value: `${value}@${timestamp}` })
          if (value.length > 20) values.delete(key)
        }
      })
      const timer = context.schedule(400, 'WALL_CLOCK_TIME', (timestamp) => {
        context.forward({ key: 'clock', value: String(timestamp), timestamp: 5 })
        timer.cancel()
      })
      return (record) => {
        const { key, value } = record
        if (key === null) context.forward({ ...record, value: `${value}?` })
        else values.put(key, value === null ? null : (values.get(key) ?? '') + value)
      }
    }
    words(builder)
      .process(collect, { ...text, stores: [seen] })
      .to(out)
  },
  'processors in the middle': (builder) => {
    words(builder).groupByKey().count({ store: 'counts' })
    const addCount: Processor<string, string, string, string> = (context) => {
      const all = context.getStateStore<string, number>('counts')
      return (record) => {
        const count = record.key === null ? null : all.get(record.key)
        context.forward({ ...record, value: `${record.value}${count}/${context.currentStreamTimeMs()}` })
      }
    }
    const counted = words(builder).processValues(addCount, { stores: ['counts'], value: string() })
    counted.groupByKey({ name: 'same' }).count().toStream().to(counts)
    counted
      .process((context) => (record) => context.forward(record), { name: 'pass', ...text })
      .groupByKey({ name: 'again' })
      .count()
      .toStream()
      .to(topic('again', numbers))
  },
  table: (builder) =>
    builder
      .table(topic('words', text))
      .filter((_key, value) => !value.startsWith('a'))
      .toStream()
      .to(out),
  'stored table': (builder) =>
    builder
      .table(topic('words', text), { store: 'newest' })
      .filterNot((_key, value) => value.startsWith('a'))
      .mapValues((value) => `${value}?`)
      .toStream()
      .to(out),
  'to table': (builder) =>
    words(builder)
      .selectKey((key) => `k${key}`)
      .toTable()
      .toStream()
      .to(out),
  'two sources': (builder) => {
    words(builder)
      .merge(builder.stream(topic('more', text)))
      .groupByKey()
      .count({ store: 'both' })
      .toStream()
      .to(counts)
    words(builder)
      .mapValues((value) => value?.length ?? 0)
      .to(topic('lengths', numbers))
  },
  'join with a table': (builder) => {
    const more = builder.table(topic('more', text))
    words(builder)
      .join(more, (word, other) => `${word}+${other}`)
      .to(out)
    words(builder)
      .leftJoin(
        more.filter((_key, value) => !value.startsWith('a')).mapValues((value) => `${value}!`),
        (word, other, key) => `${key}${word}${other}`,
        { name: 'add-more' },
      )
      .to(topic('left', text))
  },
  'join with a global table': (builder) => {
    const more = builder.globalTable(topic('more', text))
    const stored = builder.globalTable(topic('more-words', text), { name: 'all-more', store: 'more-by-key' })
    const letters = words(builder).selectKey((key, value) => value?.slice(0, 1) ?? key)
    letters
      .join(
        more,
        (_key, value) => value?.slice(-1),
        (word, other) => `${word}+${other}`,
      )
      .to(out)
    letters
      .leftJoin(
        more,
        (_key, value) => (value === 'fig' ? (null as never) : 'a'),
        (word, other, key) => `${key}${word}${other}`,
        {
          name: 'add-more',
        },
      )
      .groupByKey()
      .count({ store: 'counts' })
    words(builder)
      .join(
        stored,
        (key) => key,
        (word, other) => word + other,
      )
      .to(topic('never', text))
  },
  'join with a new key': (builder) => {
    const numbersOfMore = builder.stream(topic('more', text)).groupByKey().count()
    const letters = words(builder).selectKey((_key, value) => value?.slice(0, 1) ?? (null as never))
    letters.join(numbersOfMore, (word, count) => `${word}${count}`).to(out)
    letters
      .join(numbersOfMore, (word, count) => `${count}${word}`)
      .groupByKey()
      .count({ store: 'again' })
  },
  'left join with a new key': (builder) => {
    const more = builder.table(topic('more', text), { store: 'more-words' })
    words(builder)
      .selectKey((_key, value) => value?.slice(0, 1) ?? (null as never))
      .leftJoin(more, (word, other) => `${word},${other}`, { name: 'first-letter' })
      .to(out)
  },
  'suppress until windows close': (builder) =>
    words(builder)
      .groupByKey()
      .windowedBy(new TimeWindows({ sizeMs: 100, graceMs: 50 }))
      .count()
      .suppress(untilWindowCloses())
      .toStream()
      .to(topic('out', { key: windowed(string(), { sizeMs: 100 }), value: long() })),
  'suppress until a time limit': (builder) =>
    words(builder)
      .groupByKey()
      .reduce((one, other) => (other === 'cherry' ? (null as never) : one + other), { store: 'joined' })
      .suppress(untilTimeLimit(60, { name: 'calm' }))
      .filter((_key, value) => value.length < 30)
      .toStream()
      .to(out),
  'suppress with limits': (builder) => {
    const counted = words(builder).groupByKey().count()
    counted
      .suppress(untilTimeLimit(200, { maxRecords: 2 }))
      .toStream()
      .to(counts)
    counted
      .suppress(untilTimeLimit(200, { maxBytes: 180 }))
      .toStream()
      .to(topic('small', numbers))
  },
  'emit when windows close': (builder) => {
    const grouped = words(builder).groupByKey()
    grouped
      .windowedBy(new TimeWindows({ sizeMs: 100, advanceMs: 40, graceMs: 50 }))
      .emitStrategy('onWindowClose')
      .count({ store: 'counted' })
      .toStream()
      .to(topic('out', { key: windowed(string(), { sizeMs: 100 }), value: long() }))
    grouped
      .windowedBy(new SlidingWindows({ timeDifferenceMs: 30, graceMs: 20 }))
      .emitStrategy('onWindowClose')
      .reduce((one, other) => (other === 'fig' ? (null as never) : one + other), { store: 'joined' })
      .toStream()
      .to(topic('sliding', { key: windowed(string(), { sizeMs: 30 }), value: string() }))
  },
  'emit when sessions close': (builder) => {
    words(builder)
      .groupByKey()
      .windowedBy(new SessionWindows({ gapMs: 20, graceMs: 30 }))
      .emitStrategy('onWindowClose')
      .count()
      .toStream()
      .to(topic('sessions', { key: sessionWindowed(string()), value: long() }))
  },
  sessions: (builder) =>
    words(builder)
      .groupByKey()
      .windowedBy(new SessionWindows({ gapMs: 20, graceMs: 100 }))
      .count()
      .toStream()
      .to(topic('out', { key: sessionWindowed(string()), value: long() })),
  'final sessions': (builder) =>
    words(builder)
      .filter((_key, value) => value !== null)
      .groupBy((_key, value) => value)
      .windowedBy(new SessionWindows({ gapMs: 30 }))
      .reduce((one, other) => one + other, { store: 'joined' })
      .suppress(untilWindowCloses())
      .toStream()
      .map(({ key, window }, value) => [`${key}${window.start}-${window.end}`, value])
      .to(out),
  'join of two streams': (builder) =>
    words(builder)
      .join(
        builder.stream(topic('more', text)),
        (word, other) => `${word}+${other}`,
        new JoinWindows({ beforeMs: 40, graceMs: 100 }),
      )
      .to(out),
  'named join with new keys': (builder) => {
    const letterOf = (_key: string, value: string | null): string => value?.slice(0, 1) ?? (null as never)
    const more = builder.stream(topic('more', text)).selectKey(letterOf)
    words(builder)
      .selectKey(letterOf)
      .join(more, (word, other, key) => `${key}${word}${other}`, new JoinWindows({ beforeMs: 0, afterMs: 30 }), {
        name: 'meet',
        store: 'kept',
      })
      .to(out)
  },
  'left join of two streams': (builder) =>
    words(builder)
      .leftJoin(
        builder.stream(topic('more', text)),
        (word, other) => `${word}+${other}`,
        new JoinWindows({ beforeMs: 40, afterMs: 25, graceMs: 20 }),
      )
      .to(out),
  'outer join of two streams': (builder) =>
    words(builder)
      .outerJoin(
        builder.stream(topic('more', text)),
        (word, other) => `${word}+${other}`,
        new JoinWindows({ beforeMs: 20, afterMs: 35, graceMs: 10 }),
      )
      .to(out),
  'named outer join with new keys': (builder) => {
    const letterOf = (_key: string, value: string | null): string => value?.slice(0, 1) ?? (null as never)
    const more = builder.stream(topic('more', text)).selectKey(letterOf)
    const letters = words(builder).selectKey(letterOf)
    const windows = new JoinWindows({ beforeMs: 10 })
    const both = (word: string | null, other: string | null, key: string): string => `${key}${word}${other}`
    letters.outerJoin(more, both, windows, { name: 'meet', store: 'kept' }).to(out)
    letters.leftJoin(more, both, windows, { name: 'meet-left', store: 'kept-left' }).to(topic('left', text))
  },
  'joins of two tables': (builder) => {
    const newest = builder.table(topic('words', text))
    const more = builder.table(topic('more', text), { store: 'more-words' })
    newest
      .join(more, (word, other) => `${word}+${other}`)
      .toStream()
      .to(out)
    newest
      .leftJoin(more, (word, other) => `${word}-${other}`, { name: 'with-more', store: 'joined', value: string() })
      .toStream()
      .to(topic('left', text))
    newest
      .outerJoin(more, (word, other) => `${word}/${other}`)
      .filter((_key, value) => !value.startsWith('a'))
      .toStream()
      .to(topic('outer', text))
  },
  'join with joined tables': (builder) => {
    const counted = words(builder).groupByKey().count()
    const more = builder.table(topic('more', text)).mapValues((word) => word.length)
    const both = counted.outerJoin(more, (count, length) => `${count}:${length}`)
    both
      .join(counted, (one, count) => `${one}:${count}`)
      .leftJoin(more, (one, length) => `${one}:${length}`)
      .toStream()
      .to(out)
  },
  'joins by a foreign key': (builder) => {
    const newest = builder.table(topic('words', text))
    const more = builder.table(topic('more', text))
    const letterOf = (_key: string, value: string): string | null =>
      value.startsWith('fig') ? null : value.slice(0, 1)
    newest
      .join(more, letterOf, (word, other) => `${word}+${other}`)
      .toStream()
      .to(out)
    newest
      .mapValues((value) => value.repeat(5))
      .leftJoin(more, letterOf, (word, other) => `${word}-${other}`, {
        name: 'by-letter',
        store: 'joined',
        value: string(),
      })
      .filter((_key, value) => value.length < 35)
      .toStream()
      .to(topic('left', text))
  },
  'grouped table': (builder) => {
    const newest = builder.table(topic('words', text))
    const letters = newest.groupBy((key, value) => [value.slice(0, 1), key + value], { name: 'letters' })
    letters.count({ store: 'counts' }).toStream().to(counts)
    letters
      .reduce(
        (all, value) => `${all}+${value}`,
        (all, value) => `${all}-${value}`,
      )
      .toStream()
      .to(topic('lists', text))
    newest
      .mapValues((value) => value.toUpperCase())
      .groupBy((key, value) => [value === 'FIG' ? (null as never) : key, value])
      .aggregate(
        () => '',
        (key, value, all) => `${all}+${key}${value}`,
        (key, value, all) => `${all}-${key}${value}`,
        { name: 'collect', value: string() },
      )
      .toStream()
      .to(topic('all', text))
  },
  cogroup: (builder) => {
    const more = builder.stream(topic('more', text))
    words(builder)
      .groupByKey()
      .cogroup((key, value, all: string) => `${all}+${key}${value}`)
      .cogroup(more.groupByKey(), (_key, value, all) => `${all}/${value}`)
      .aggregate(() => '', { value: string() })
      .toStream()
      .to(out)
    const letterOf = (_key: string, value: string | null): string => value?.slice(0, 1) ?? (null as never)
    words(builder)
      .selectKey(letterOf)
      .groupByKey()
      .cogroup((_key, _value, all: string) => `${all}+`)
      .cogroup(
        more.selectKey(letterOf, { name: 'more-letters' }).groupByKey({ name: 'more-letters' }),
        (_key, _value, all) => `${all}-`,
      )
      .aggregate(() => '', { name: 'lines', value: string() })
      .toStream()
      .to(topic('lines', text))
  },
  'cogroup with windows': (builder) => {
    const both = words(builder)
      .groupByKey()
      .cogroup((_key, value, all: string) => `${all}+${value}`)
      .cogroup(builder.stream(topic('more', text)).groupByKey(), (_key, value, all) => `${all}/${value}`)
    both
      .windowedBy(new TimeWindows({ sizeMs: 100, graceMs: 50 }))
      .aggregate(() => '', { name: 'lines', store: 'by-window', value: string() })
      .suppress(untilWindowCloses())
      .toStream()
      .to(topic('out', { key: windowed(string(), { sizeMs: 100 }), value: string() }))
    both
      .windowedBy(new SlidingWindows({ timeDifferenceMs: 20, graceMs: 50 }))
      .aggregate(() => '', { value: string() })
      .toStream()
      .to(topic('sliding', { key: windowed(string(), { sizeMs: 20 }), value: string() }))
    both
      .windowedBy(new SessionWindows({ gapMs: 15, graceMs: 100 }))
      .aggregate(
        () => '',
        (_key, one, other) => `${one}|${other}`,
        { value: string() },
      )
      .toStream()
      .to(topic('sessions', { key: sessionWindowed(string()), value: string() }))
  },
}

/** Topologies without the DSL. */
export const plainTopologies: Readonly<Record<string, () => Topology>> = {
  'sources, processors and sinks': () => {
    const last = keyValueStore('last', text)
    const compare: Processor<string, string, string, string> = (context) => {
      const values = context.getStateStore(last)
      return (record) => {
        if (record.key === null) return
        const before = values.get(record.key)
        values.put(record.key, record.value)
        context.forward({ ...record, value: `${before}>${record.value}` }, before === record.value ? 'same' : 'changed')
      }
    }
    return new Topology()
      .addSource({ name: 'words', topics: ['words'], ...text })
      .addProcessor({ name: 'compare', processor: compare, parents: ['words'], stores: [last] })
      .addSink({ name: 'changed', topic: 'out', ...text, parents: ['compare'] })
      .addSink({ name: 'same', topic: 'same', ...text, parents: ['compare'] })
  },
}
