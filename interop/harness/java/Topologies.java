import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.Branched;
import org.apache.kafka.streams.kstream.CogroupedKStream;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.EmitStrategy;
import org.apache.kafka.streams.kstream.GlobalKTable;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.Joined;
import org.apache.kafka.streams.kstream.KGroupedStream;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.KeyValueMapper;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Named;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.kstream.SessionWindows;
import org.apache.kafka.streams.kstream.SlidingWindows;
import org.apache.kafka.streams.kstream.StreamJoined;
import org.apache.kafka.streams.kstream.Suppressed;
import org.apache.kafka.streams.kstream.Suppressed.BufferConfig;
import org.apache.kafka.streams.kstream.TableJoined;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.UnlimitedWindows;
import org.apache.kafka.streams.kstream.ValueTransformerWithKey;
import org.apache.kafka.streams.kstream.WindowedSerdes;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.RecordContext;
import org.apache.kafka.streams.processor.TopicNameExtractor;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.ProcessorSupplier;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.internals.StreamTask;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.StoreBuilder;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.state.TimestampedKeyValueStore;
import org.apache.kafka.streams.state.ValueAndTimestamp;
import org.apache.kafka.streams.state.WindowStore;
import org.apache.kafka.streams.test.TestRecord;

/**
 * Runs each topology of `interop/streams/dsl/topologies.ts` with Java's TopologyTestDriver. The argument is a file with lines of
 * `topic TAB key TAB value TAB timestamp`, where `-` is null. Prints for each topology its name, its description, the number of dropped records, and all
 * records that it wrote.
 */
public final class Topologies {
  private static final Serde<String> TEXT = Serdes.String();

  private static KStream<String, String> words(StreamsBuilder builder) {
    return builder.stream("words", Consumed.with(TEXT, TEXT));
  }

  private static StoreBuilder<KeyValueStore<String, String>> store(String name) {
    return Stores.keyValueStoreBuilder(Stores.inMemoryKeyValueStore(name), TEXT, TEXT);
  }

  /** With its default retention, Java forgets windows before it has passed on their final results, if the time of the records jumps. */
  private static <V> Materialized<String, V, WindowStore<Bytes, byte[]>> kept(String name) {
    return Materialized.<String, V, WindowStore<Bytes, byte[]>>as(name).withRetention(Duration.ofSeconds(10));
  }

  /** Collects the values of each key, and passes them on from time to time. */
  private static final class Collector extends ContextualProcessor<String, String, String, String> {
    private KeyValueStore<String, String> values;
    private Cancellable timer;

    @Override
    public void init(ProcessorContext<String, String> context) {
      super.init(context);
      values = context.getStateStore("seen");
      context.schedule(Duration.ofMillis(100), PunctuationType.STREAM_TIME, timestamp -> {
        try (var all = values.all()) {
          while (all.hasNext()) {
            KeyValue<String, String> one = all.next();
            context.forward(new Record<>(one.key, one.value + "@" + timestamp, timestamp));
            if (one.value.length() > 20) values.delete(one.key);
          }
        }
      });
      timer = context.schedule(Duration.ofMillis(400), PunctuationType.WALL_CLOCK_TIME, timestamp -> {
        context.forward(new Record<>("clock", String.valueOf(timestamp), 5));
        timer.cancel();
      });
    }

    @Override
    public void process(Record<String, String> record) {
      String key = record.key();
      String value = record.value();
      if (key == null) context().forward(record.withValue(value + "?"));
      else if (value == null) values.put(key, null);
      else values.put(key, values.get(key) == null ? value : values.get(key) + value);
    }
  }

  private static final class AddCount extends ContextualFixedKeyProcessor<String, String, String> {
    @Override
    public void process(FixedKeyRecord<String, String> record) {
      TimestampedKeyValueStore<String, Long> all = context().getStateStore("counts");
      ValueAndTimestamp<Long> found = record.key() == null ? null : all.get(record.key());
      String count = found == null ? "null" : found.value().toString();
      context().forward(record.withValue(record.value() + count + "/" + context().currentStreamTimeMs()));
    }
  }

  private static final class Compare extends ContextualProcessor<String, String, String, String> {
    @Override
    public void process(Record<String, String> record) {
      if (record.key() == null) return;
      KeyValueStore<String, String> values = context().getStateStore("last");
      String before = values.get(record.key());
      values.put(record.key(), record.value());
      context().forward(record.withValue(before + ">" + record.value()),
          Objects.equals(before, record.value()) ? "same" : "changed");
    }
  }

  private static Materialized<String, String, KeyValueStore<Bytes, byte[]>> versioned(String name, long historyMs) {
    return Materialized.<String, String>as(Stores.persistentVersionedKeyValueStore(name, Duration.ofMillis(historyMs)))
        .withKeySerde(TEXT).withValueSerde(TEXT);
  }

  private static final class ByKey implements TopicNameExtractor<String, String> {
    @Override
    public String extract(String key, String value, RecordContext context) {
      return context.topic() + ("a".equals(key) ? "-a" : "-rest");
    }

    @Override
    public String toString() {
      return "byKey";
    }
  }

  private static final class AddBefore implements ValueTransformerWithKey<String, String, String> {
    private KeyValueStore<String, String> values;

    @Override
    public void init(org.apache.kafka.streams.processor.ProcessorContext context) {
      values = context.getStateStore("before");
    }

    @Override
    public String transform(String key, String value) {
      String before = values.get(key);
      values.put(key, value);
      return before + ">" + value;
    }

    @Override
    public void close() { }
  }

  /** Topologies without the DSL. */
  private static Map<String, Topology> plainTopologies() {
    return Map.of("sources, processors and sinks", new Topology()
        .addSource("words", new StringDeserializer(), new StringDeserializer(), "words")
        .addProcessor("compare", Compare::new, "words")
        .addStateStore(store("last"), "compare")
        .addSink("changed", "out", new StringSerializer(), new StringSerializer(), "compare")
        .addSink("same", "same", new StringSerializer(), new StringSerializer(), "compare"));
  }

  private static Map<String, Consumer<StreamsBuilder>> topologies() {
    Map<String, Consumer<StreamsBuilder>> all = new LinkedHashMap<>();
    all.put("stateless", builder -> words(builder)
        .filter((key, value) -> value != null)
        .filterNot((key, value) -> value.startsWith("c"))
        .mapValues(value -> value.toUpperCase())
        .flatMapValues(value -> Arrays.asList(value, value + "!"))
        .peek((key, value) -> { })
        .selectKey((key, value) -> value.substring(0, 1))
        .flatMap((key, value) -> List.of(KeyValue.pair(key, value), KeyValue.pair(value, key)))
        .map((key, value) -> KeyValue.pair(key + "1", value))
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("named steps", builder -> {
      KStream<String, String> words = builder.stream("words", Consumed.with(TEXT, TEXT).withName("input"));
      words.filter((key, value) -> value != null, Named.as("present"))
          .to("out", Produced.with(TEXT, TEXT).withName("output"));
      words.foreach((key, value) -> { }, Named.as("look"));
    });
    all.put("split and merge", builder -> {
      Map<String, KStream<String, String>> parts = words(builder).split(Named.as("by-letter-"))
          .branch((key, value) -> value != null && value.startsWith("a"), Branched.as("a"))
          .branch((key, value) -> value != null && value.length() > 4, Branched.as("long"))
          .defaultBranch(Branched.as("rest"));
      parts.get("by-letter-a").mapValues(value -> "a:" + value).merge(parts.get("by-letter-long"))
          .to("out", Produced.with(TEXT, TEXT));
      parts.get("by-letter-rest").to("rest", Produced.with(TEXT, TEXT));
    });
    all.put("count by key", builder -> words(builder).groupByKey().count().toStream()
        .to("out", Produced.with(TEXT, Serdes.Long())));
    all.put("count by value", builder -> words(builder).filter((key, value) -> value != null)
        .groupBy((key, value) -> value, Grouped.with(TEXT, TEXT)).count(Materialized.as("counts")).toStream()
        .to("out", Produced.with(TEXT, Serdes.Long())));
    all.put("named group", builder -> {
      var grouped = words(builder).filter((key, value) -> value != null)
          .groupBy((key, value) -> value.substring(0, 1), Grouped.with("letters", TEXT, TEXT));
      grouped.count().toStream().to("out", Produced.with(TEXT, Serdes.Long()));
      grouped.reduce((one, other) -> one + "," + other).toStream().to("lists", Produced.with(TEXT, TEXT));
    });
    all.put("reduce", builder -> words(builder).groupByKey()
        .reduce((one, other) -> other.equals("cherry") ? null : one + other).toStream()
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("aggregate", builder -> words(builder).groupByKey()
        .aggregate(() -> "", (key, value, all2) -> all2 + key + value, Materialized.with(TEXT, TEXT))
        .filter((key, value) -> value.length() < 20).mapValues(value -> value + ".").toStream()
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("tumbling windows", builder -> words(builder).groupByKey()
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMillis(100), Duration.ofMillis(50))).count().toStream()
        .to("out", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 100), Serdes.Long())));
    all.put("hopping windows", builder -> words(builder).groupBy((key, value) -> "all", Grouped.with(TEXT, TEXT))
        .windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMillis(100)).advanceBy(Duration.ofMillis(30)))
        .reduce((one, other) -> one + other, Materialized.as("joined")).toStream()
        .map((key, value) -> KeyValue.pair(key.key() + "@" + key.window().start(), value))
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("sliding windows", builder -> words(builder).groupByKey()
        .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(60), Duration.ofMillis(80))).count()
        .toStream().to("out", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 60), Serdes.Long())));
    all.put("sliding windows with values", builder -> words(builder)
        .groupBy((key, value) -> "all", Grouped.with(TEXT, TEXT))
        .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(100), Duration.ofMillis(20)))
        .reduce((one, other) -> one.length() > 40 ? null : one + other.substring(0, 2), Materialized.as("joined"))
        .toStream().map((key, value) -> KeyValue.pair(
            key.key() + "@" + key.window().start() + "-" + key.window().end(), value))
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("processors", builder -> words(builder)
        .process(new ProcessorSupplier<String, String, String, String>() {
          @Override
          public Set<StoreBuilder<?>> stores() {
            return Set.of(store("seen"));
          }

          @Override
          public Processor<String, String, String, String> get() {
            return new Collector();
          }
        }).to("out", Produced.with(TEXT, TEXT)));
    all.put("processors in the middle", builder -> {
      words(builder).groupByKey().count(Materialized.as("counts"));
      KStream<String, String> counted = words(builder).processValues(AddCount::new, "counts");
      counted.groupByKey(Grouped.as("same")).count().toStream().to("out", Produced.with(TEXT, Serdes.Long()));
      counted.process(() -> new ContextualProcessor<String, String, String, String>() {
        @Override
        public void process(Record<String, String> record) {
          context().forward(record);
        }
      }, Named.as("pass")).groupByKey(Grouped.with("again", TEXT, TEXT)).count().toStream()
          .to("again", Produced.with(TEXT, Serdes.Long()));
    });
    all.put("table", builder -> builder.table("words", Consumed.with(TEXT, TEXT))
        .filter((key, value) -> !value.startsWith("a")).toStream().to("out", Produced.with(TEXT, TEXT)));
    all.put("stored table", builder -> builder.table("words", Consumed.with(TEXT, TEXT), Materialized.as("newest"))
        .filterNot((key, value) -> value.startsWith("a")).mapValues(value -> value + "?").toStream()
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("to table", builder -> words(builder).selectKey((key, value) -> "k" + key).toTable().toStream()
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("two sources", builder -> {
      words(builder).merge(builder.stream("more", Consumed.with(TEXT, TEXT))).groupByKey().count(Materialized.as("both"))
          .toStream().to("out", Produced.with(TEXT, Serdes.Long()));
      words(builder).mapValues(value -> value == null ? 0L : (long) value.length())
          .to("lengths", Produced.with(TEXT, Serdes.Long()));
    });
    all.put("join with a table", builder -> {
      KTable<String, String> more = builder.table("more", Consumed.with(TEXT, TEXT));
      words(builder).join(more, (word, other) -> word + "+" + other).to("out", Produced.with(TEXT, TEXT));
      words(builder).leftJoin(more.filter((key, value) -> !value.startsWith("a")).mapValues(value -> value + "!"),
          (key, word, other) -> key + word + other, Joined.as("add-more")).to("left", Produced.with(TEXT, TEXT));
    });
    all.put("join with a global table", builder -> {
      GlobalKTable<String, String> more = builder.globalTable("more", Consumed.with(TEXT, TEXT));
      GlobalKTable<String, String> stored = builder.globalTable("more-words",
          Consumed.with(TEXT, TEXT).withName("all-more"), Materialized.as("more-by-key"));
      KStream<String, String> letters = words(builder)
          .selectKey((key, value) -> value == null ? key : value.substring(0, 1));
      letters.join(more, (key, value) -> value == null ? null : value.substring(value.length() - 1),
          (word, other) -> word + "+" + other).to("out", Produced.with(TEXT, TEXT));
      letters.leftJoin(more, (key, value) -> "fig".equals(value) ? null : "a", (key, word, other) -> key + word + other,
          Named.as("add-more")).groupByKey(Grouped.with(TEXT, TEXT)).count(Materialized.as("counts"));
      words(builder).join(stored, (key, value) -> key, (word, other) -> word + other)
          .to("never", Produced.with(TEXT, TEXT));
    });
    all.put("join with a new key", builder -> {
      KTable<String, Long> counts = builder.stream("more", Consumed.with(TEXT, TEXT)).groupByKey().count();
      KStream<String, String> letters = words(builder)
          .selectKey((key, value) -> value == null ? null : value.substring(0, 1));
      letters.join(counts, (word, count) -> word + count, Joined.with(TEXT, TEXT, Serdes.Long()))
          .to("out", Produced.with(TEXT, TEXT));
      letters.join(counts, (word, count) -> count + word, Joined.with(TEXT, TEXT, Serdes.Long()))
          .groupByKey(Grouped.with(TEXT, TEXT)).count(Materialized.as("again"));
    });
    all.put("left join with a new key", builder -> {
      KTable<String, String> more = builder.table("more", Consumed.with(TEXT, TEXT), Materialized.as("more-words"));
      words(builder).selectKey((key, value) -> value == null ? null : value.substring(0, 1))
          .leftJoin(more, (word, other) -> word + "," + other, Joined.with(TEXT, TEXT, TEXT, "first-letter"))
          .to("out", Produced.with(TEXT, TEXT));
    });
    all.put("suppress until windows close", builder -> words(builder).groupByKey()
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMillis(100), Duration.ofMillis(50))).count()
        .suppress(Suppressed.untilWindowCloses(BufferConfig.unbounded())).toStream()
        .to("out", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 100), Serdes.Long())));
    all.put("suppress until a time limit", builder -> words(builder).groupByKey()
        .reduce((one, other) -> other.equals("cherry") ? null : one + other, Materialized.as("joined"))
        .suppress(Suppressed.<String>untilTimeLimit(Duration.ofMillis(60), BufferConfig.unbounded()).withName("calm"))
        .filter((key, value) -> value.length() < 30).toStream().to("out", Produced.with(TEXT, TEXT)));
    all.put("suppress with limits", builder -> {
      KTable<String, Long> counted = words(builder).groupByKey().count();
      counted.suppress(Suppressed.untilTimeLimit(Duration.ofMillis(200), BufferConfig.maxRecords(2))).toStream()
          .to("out", Produced.with(TEXT, Serdes.Long()));
      counted.suppress(Suppressed.untilTimeLimit(Duration.ofMillis(200), BufferConfig.maxBytes(180))).toStream()
          .to("small", Produced.with(TEXT, Serdes.Long()));
    });
    all.put("emit when windows close", builder -> {
      KGroupedStream<String, String> grouped = words(builder).groupByKey();
      grouped.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMillis(100), Duration.ofMillis(50))
          .advanceBy(Duration.ofMillis(40))).emitStrategy(EmitStrategy.onWindowClose()).count(kept("counted")).toStream()
          .to("out", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 100), Serdes.Long()));
      grouped.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(30), Duration.ofMillis(20)))
          .emitStrategy(EmitStrategy.onWindowClose())
          .reduce((one, other) -> other.equals("fig") ? null : one + other, kept("joined")).toStream()
          .to("sliding", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 30), TEXT));
    });
    all.put("emit when sessions close", builder -> {
      words(builder).groupByKey().windowedBy(SessionWindows.ofInactivityGapAndGrace(Duration.ofMillis(20), Duration.ofMillis(30)))
          .emitStrategy(EmitStrategy.onWindowClose()).count().toStream()
          .to("sessions", Produced.with(WindowedSerdes.sessionWindowedSerdeFrom(String.class), Serdes.Long()));
    });
    all.put("sessions", builder -> words(builder).groupByKey()
        .windowedBy(SessionWindows.ofInactivityGapAndGrace(Duration.ofMillis(20), Duration.ofMillis(100))).count()
        .toStream().to("out", Produced.with(WindowedSerdes.sessionWindowedSerdeFrom(String.class), Serdes.Long())));
    all.put("final sessions", builder -> words(builder).filter((key, value) -> value != null)
        .groupBy((key, value) -> value, Grouped.with(TEXT, TEXT))
        .windowedBy(SessionWindows.ofInactivityGapWithNoGrace(Duration.ofMillis(30)))
        .reduce((one, other) -> one + other, Materialized.as("joined"))
        .suppress(Suppressed.untilWindowCloses(BufferConfig.unbounded())).toStream()
        .map((key, value) -> KeyValue.pair(key.key() + key.window().start() + "-" + key.window().end(), value))
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("join of two streams", builder -> words(builder)
        .join(builder.stream("more", Consumed.with(TEXT, TEXT)), (word, other) -> word + "+" + other,
            JoinWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(40), Duration.ofMillis(100)),
            StreamJoined.with(TEXT, TEXT, TEXT))
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("named join with new keys", builder -> {
      KStream<String, String> more = builder.stream("more", Consumed.with(TEXT, TEXT))
          .selectKey((key, value) -> value == null ? null : value.substring(0, 1));
      words(builder).selectKey((key, value) -> value == null ? null : value.substring(0, 1))
          .join(more, (key, word, other) -> key + word + other,
              JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofMillis(30)).before(Duration.ofMillis(0)),
              StreamJoined.with(TEXT, TEXT, TEXT).withName("meet").withStoreName("kept"))
          .to("out", Produced.with(TEXT, TEXT));
    });
    all.put("left join of two streams", builder -> words(builder)
        .leftJoin(builder.stream("more", Consumed.with(TEXT, TEXT)), (word, other) -> word + "+" + other,
            JoinWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(40), Duration.ofMillis(20))
                .after(Duration.ofMillis(25)), StreamJoined.with(TEXT, TEXT, TEXT))
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("outer join of two streams", builder -> words(builder)
        .outerJoin(builder.stream("more", Consumed.with(TEXT, TEXT)), (word, other) -> word + "+" + other,
            JoinWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(20), Duration.ofMillis(10))
                .after(Duration.ofMillis(35)), StreamJoined.with(TEXT, TEXT, TEXT))
        .to("out", Produced.with(TEXT, TEXT)));
    all.put("named outer join with new keys", builder -> {
      KeyValueMapper<String, String, String> letterOf = (key, value) -> value == null ? null : value.substring(0, 1);
      KStream<String, String> more = builder.stream("more", Consumed.with(TEXT, TEXT)).selectKey(letterOf);
      KStream<String, String> letters = words(builder).selectKey(letterOf);
      JoinWindows windows = JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofMillis(10));
      StreamJoined<String, String, String> joined = StreamJoined.with(TEXT, TEXT, TEXT);
      letters.outerJoin(more, (key, word, other) -> key + word + other, windows,
          joined.withName("meet").withStoreName("kept")).to("out", Produced.with(TEXT, TEXT));
      letters.leftJoin(more, (key, word, other) -> key + word + other, windows,
          joined.withName("meet-left").withStoreName("kept-left")).to("left", Produced.with(TEXT, TEXT));
    });
    all.put("joins of two tables", builder -> {
      KTable<String, String> newest = builder.table("words", Consumed.with(TEXT, TEXT));
      KTable<String, String> more = builder.table("more", Consumed.with(TEXT, TEXT), Materialized.as("more-words"));
      newest.join(more, (word, other) -> word + "+" + other).toStream().to("out", Produced.with(TEXT, TEXT));
      newest.leftJoin(more, (word, other) -> word + "-" + other, Named.as("with-more"),
          Materialized.<String, String, KeyValueStore<Bytes, byte[]>>as("joined").withValueSerde(TEXT))
          .toStream().to("left", Produced.with(TEXT, TEXT));
      newest.outerJoin(more, (word, other) -> word + "/" + other).filter((key, value) -> !value.startsWith("a"))
          .toStream().to("outer", Produced.with(TEXT, TEXT));
    });
    all.put("join with joined tables", builder -> {
      KTable<String, Long> counts = words(builder).groupByKey().count();
      KTable<String, Integer> more = builder.table("more", Consumed.with(TEXT, TEXT)).mapValues(String::length);
      counts.outerJoin(more, (count, length) -> count + ":" + length).join(counts, (one, count) -> one + ":" + count)
          .leftJoin(more, (one, length) -> one + ":" + length).toStream().to("out", Produced.with(TEXT, TEXT));
    });
    all.put("joins by a foreign key", builder -> {
      KTable<String, String> newest = builder.table("words", Consumed.with(TEXT, TEXT));
      KTable<String, String> more = builder.table("more", Consumed.with(TEXT, TEXT));
      Function<String, String> letterOf = value -> value.startsWith("fig") ? null : value.substring(0, 1);
      newest.<String, String, String>join(more, letterOf, (word, other) -> word + "+" + other).toStream()
          .to("out", Produced.with(TEXT, TEXT));
      newest.mapValues(value -> value.repeat(5)).<String, String, String>leftJoin(more, letterOf, (word, other) -> word + "-" + other,
          TableJoined.as("by-letter"),
          Materialized.<String, String, KeyValueStore<Bytes, byte[]>>as("joined").withValueSerde(TEXT))
          .filter((key, value) -> value.length() < 35).toStream().to("left", Produced.with(TEXT, TEXT));
    });
    all.put("grouped table", builder -> {
      KTable<String, String> newest = builder.table("words", Consumed.with(TEXT, TEXT));
      var letters = newest.groupBy((key, value) -> KeyValue.pair(value.substring(0, 1), key + value),
          Grouped.with("letters", TEXT, TEXT));
      letters.count(Materialized.as("counts")).toStream().to("out", Produced.with(TEXT, Serdes.Long()));
      letters.reduce((list, value) -> list + "+" + value, (list, value) -> list + "-" + value).toStream()
          .to("lists", Produced.with(TEXT, TEXT));
      newest.mapValues(value -> value.toUpperCase())
          .groupBy((key, value) -> KeyValue.pair(value.equals("FIG") ? null : key, value), Grouped.with(TEXT, TEXT))
          .aggregate(() -> "", (key, value, list) -> list + "+" + key + value,
              (key, value, list) -> list + "-" + key + value, Named.as("collect"), Materialized.with(TEXT, TEXT))
          .toStream().to("all", Produced.with(TEXT, TEXT));
    });
    all.put("cogroup", builder -> {
      KStream<String, String> more = builder.stream("more", Consumed.with(TEXT, TEXT));
      words(builder).groupByKey().<String>cogroup((key, value, list) -> list + "+" + key + value)
          .cogroup(more.groupByKey(), (key, value, list) -> list + "/" + value)
          .aggregate(() -> "", Materialized.with(TEXT, TEXT)).toStream().to("out", Produced.with(TEXT, TEXT));
      KeyValueMapper<String, String, String> letterOf = (key, value) -> value == null ? null : value.substring(0, 1);
      words(builder).groupBy(letterOf, Grouped.with(TEXT, TEXT)).<String>cogroup((key, value, list) -> list + "+")
          .cogroup(more.groupBy(letterOf, Grouped.with("more-letters", TEXT, TEXT)), (key, value, list) -> list + "-")
          .aggregate(() -> "", Named.as("lines"), Materialized.with(TEXT, TEXT)).toStream()
          .to("lines", Produced.with(TEXT, TEXT));
    });
    all.put("cogroup with windows", builder -> {
      CogroupedKStream<String, String> both = words(builder).groupByKey()
          .<String>cogroup((key, value, list) -> list + "+" + value)
          .cogroup(builder.stream("more", Consumed.with(TEXT, TEXT)).groupByKey(),
              (key, value, list) -> list + "/" + value);
      both.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMillis(100), Duration.ofMillis(50)))
          .aggregate(() -> "", Named.as("lines"), Materialized.<String, String, WindowStore<Bytes, byte[]>>as("by-window")
              .withKeySerde(TEXT).withValueSerde(TEXT))
          .suppress(Suppressed.untilWindowCloses(BufferConfig.unbounded())).toStream()
          .to("out", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 100), TEXT));
      both.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(20), Duration.ofMillis(50)))
          .aggregate(() -> "", Materialized.with(TEXT, TEXT)).toStream()
          .to("sliding", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 20), TEXT));
      both.windowedBy(SessionWindows.ofInactivityGapAndGrace(Duration.ofMillis(15), Duration.ofMillis(100)))
          .aggregate(() -> "", (key, one, other) -> one + "|" + other, Materialized.with(TEXT, TEXT)).toStream()
          .to("sessions", Produced.with(WindowedSerdes.sessionWindowedSerdeFrom(String.class), TEXT));
    });
    all.put("repartition", builder -> {
      KStream<String, String> letters = words(builder).selectKey((key, value) -> value == null ? null : value.substring(0, 1));
      letters.repartition().groupByKey().count().toStream().to("out", Produced.with(TEXT, Serdes.Long()));
      letters.repartition(Repartitioned.with(TEXT, TEXT).withName("spread").withNumberOfPartitions(3))
          .to("spread", Produced.with(TEXT, TEXT));
    });
    all.put("topics by a pattern and for each record", builder -> builder
        .stream(Pattern.compile("words|more"), Consumed.with(TEXT, TEXT)).to(new ByKey(), Produced.with(TEXT, TEXT)));
    all.put("times from the values", builder -> builder
        .stream("words", Consumed.with(TEXT, TEXT).withTimestampExtractor((record, partitionTime) ->
            record.value() == null ? -1 : record.timestamp() + 20L * record.value().toString().length()))
        .groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMillis(100))).count()
        .toStream((key, count) -> key.key() + "@" + key.window().start()).to("out", Produced.with(TEXT, Serdes.Long())));
    all.put("unlimited windows", builder -> words(builder).groupByKey()
        .windowedBy(UnlimitedWindows.of().startOn(Instant.ofEpochMilli(500))).count()
        .toStream((key, count) -> key.key() + "@" + key.window().start()).to("out", Produced.with(TEXT, Serdes.Long())));
    all.put("stored steps of tables", builder -> {
      KTable<String, String> newest = builder.table("words", Consumed.with(TEXT, TEXT));
      KTable<String, String> kept = newest.filter((key, value) -> !value.startsWith("a"), Materialized.as("kept"));
      kept.toStream().to("kept", Produced.with(TEXT, TEXT));
      kept.mapValues(value -> value + "!", Materialized.as("loud"))
          .groupBy((key, value) -> KeyValue.pair(value, key), Grouped.with(TEXT, TEXT)).count().toStream()
          .to("out", Produced.with(TEXT, Serdes.Long()));
    });
    all.put("transformed values", builder -> {
      builder.addStateStore(store("before"));
      KTable<String, String> newest = builder.table("words", Consumed.with(TEXT, TEXT));
      newest.transformValues(AddBefore::new, "before").toStream().to("out", Produced.with(TEXT, TEXT));
      builder.stream("more", Consumed.with(TEXT, TEXT))
          .join(newest.transformValues(AddBefore::new, Materialized.as("stored"), "before"), (one, other) -> one + other)
          .to("joined", Produced.with(TEXT, TEXT));
    });
    all.put("global store", builder -> {
      builder.addGlobalStore(store("by-value").withLoggingDisabled(), "more", Consumed.with(TEXT, TEXT),
          () -> new ContextualProcessor<String, String, Void, Void>() {
            @Override
            public void process(Record<String, String> record) {
              KeyValueStore<String, String> keys = context().getStateStore("by-value");
              if (record.value() != null) keys.put(record.value(), record.key());
            }
          });
      words(builder).process(() -> new ContextualProcessor<String, String, String, String>() {
        @Override
        public void process(Record<String, String> record) {
          KeyValueStore<String, String> keys = context().getStateStore("by-value");
          if (record.value() != null) context().forward(record.withValue(keys.get(record.value())));
        }
      }).to("out", Produced.with(TEXT, TEXT));
    });
    all.put("versioned table", builder -> {
      KTable<String, String> newest = builder.table("words", Consumed.with(TEXT, TEXT), versioned("versions", 150));
      KTable<String, String> kept = newest.filter((key, value) -> !value.startsWith("a"));
      kept.toStream().to("kept", Produced.with(TEXT, TEXT));
      builder.stream("more", Consumed.with(TEXT, TEXT))
          .leftJoin(kept.mapValues(value -> value + "!"), (one, other) -> one + "+" + other)
          .to("joined", Produced.with(TEXT, TEXT));
      newest.groupBy((key, value) -> KeyValue.pair(value, key), Grouped.with(TEXT, TEXT)).count().toStream()
          .to("out", Produced.with(TEXT, Serdes.Long()));
    });
    all.put("joins of versioned tables", builder -> {
      KTable<String, String> newest = words(builder).toTable(versioned("versions", 200));
      KTable<String, String> more = builder.table("more", Consumed.with(TEXT, TEXT), versioned("more-versions", 1000));
      newest.outerJoin(more, (word, other) -> word + "/" + other).toStream().to("out", Produced.with(TEXT, TEXT));
      Function<String, String> letterOf = value -> value.substring(0, 1);
      more.<String, String, String>join(newest, letterOf, (word, other) -> word + "+" + other).toStream()
          .to("foreign", Produced.with(TEXT, TEXT));
    });
    all.put("join with a grace period", builder -> {
      KTable<String, String> more = builder.table("more", Consumed.with(TEXT, TEXT), versioned("versions", 400));
      words(builder).join(more, (word, other) -> word + "+" + other,
          Joined.with(TEXT, TEXT, TEXT, "patient", Duration.ofMillis(100))).to("out", Produced.with(TEXT, TEXT));
      words(builder).filter((key, value) -> key != null).leftJoin(more, (word, other) -> word + "-" + other,
          Joined.with(TEXT, TEXT, TEXT).withGracePeriod(Duration.ofMillis(30))).to("left", Produced.with(TEXT, TEXT));
    });
    return all;
  }

  public static void main(String[] args) throws Exception {
    List<String> input = Files.readAllLines(Path.of(args[0]), StandardCharsets.UTF_8);
    // Each further argument is the size of the cache and the number of records for each commit: `1000,25`.
    for (String mode : Arrays.copyOfRange(args, 1, args.length)) {
      int[] numbers = Arrays.stream(mode.split(",")).mapToInt(Integer::parseInt).toArray();
      for (Map.Entry<String, Consumer<StreamsBuilder>> entry : topologies().entrySet()) {
        StreamsBuilder builder = new StreamsBuilder();
        entry.getValue().accept(builder);
        System.out.println("# " + mode + " " + entry.getKey());
        run(builder.build(), input, numbers[0], numbers[1]);
      }
      for (Map.Entry<String, Topology> entry : plainTopologies().entrySet()) {
        System.out.println("# " + mode + " " + entry.getKey());
        run(entry.getValue(), input, numbers[0], numbers[1]);
      }
    }
  }

  private static void run(Topology topology, List<String> input, int cacheBytes, int recordsPerCommit) throws Exception {
    System.out.println(topology.describe());
    Properties conf = new Properties();
    conf.put(StreamsConfig.APPLICATION_ID_CONFIG, "test");
    conf.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    conf.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    conf.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, cacheBytes);
    // Java looks for unmatched records of joins once a second of its clock, which stands still here.
    conf.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_OUTER_JOIN_SPURIOUS_RESULTS_FIX, 0L);
    conf.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_WINDOWED_AGGREGATION, 0L);
    try (TopologyTestDriver driver = new TopologyTestDriver(topology, conf, Instant.EPOCH)) {
      String description = topology.describe().toString();
      int processed = 0;
      for (String line : input) {
        String[] parts = line.split("\t");
        if (!description.contains(parts[0])) continue;
        Headers headers = new RecordHeaders().add("place", parts[3].getBytes(StandardCharsets.UTF_8));
        Object partition = recordsPerCommit == 1 ? null : call(driver, "getInputTopicOrPatternPartition", parts[0]);
        if (partition != null) {
          // The driver commits after each record. This is its loop with fewer commits.
          call(driver, "enqueueTaskRecord", parts[0], partition, Long.valueOf(parts[3]), bytes(parts[1]), bytes(parts[2]), headers);
          var field = TopologyTestDriver.class.getDeclaredField("task");
          field.setAccessible(true);
          StreamTask task = (StreamTask) field.get(driver);
          task.resumePollingForPartitionsWithAvailableSpace();
          task.updateLags();
          while (task.hasRecordsQueued() && task.isProcessable(0)) {
            task.process(0);
            task.maybePunctuateStreamTime();
            if (++processed % recordsPerCommit == 0) {
              call(driver, "commit", task.prepareCommit(true));
              task.postCommit(true);
            }
            call(driver, "captureOutputsAndReEnqueueInternalResults");
          }
          continue;
        }
        driver.createInputTopic(parts[0], new StringSerializer(), new StringSerializer())
            .pipeInput(new TestRecord<>(text(parts[1]), text(parts[2]), headers, Long.valueOf(parts[3])));
      }
      // This commits.
      driver.advanceWallClockTime(Duration.ZERO);
      driver.advanceWallClockTime(Duration.ofSeconds(1));
      for (String topic : new TreeSet<>(driver.producedTopicNames())) {
        var output = driver.createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        for (TestRecord<byte[], byte[]> record : output.readRecordsToList()) print(topic, record);
      }
      double dropped = driver.metrics().entrySet().stream()
          .filter(metric -> metric.getKey().name().equals("dropped-records-total"))
          .mapToDouble(metric -> (double) metric.getValue().metricValue()).sum();
      System.out.println("dropped " + (long) dropped);
    }
  }

  private static Object call(TopologyTestDriver driver, String name, Object... args) throws Exception {
    var method = Arrays.stream(TopologyTestDriver.class.getDeclaredMethods()).filter(one -> one.getName().equals(name)).findAny().get();
    method.setAccessible(true);
    return method.invoke(driver, args);
  }

  private static byte[] bytes(String text) {
    return text.equals("-") ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(String text) {
    return text.equals("-") ? null : text;
  }

  private static void print(String topic, TestRecord<byte[], byte[]> record) {
    // Without a timestamp, the producer takes the current time. The clock of the driver stands at 0.
    long timestamp = record.timestamp() == null ? 0 : record.timestamp();
    StringBuilder line = new StringBuilder(topic + " " + hex(record.key()) + " " + hex(record.value()) + " " + timestamp);
    for (Header header : record.headers()) line.append(" ").append(header.key()).append("=").append(hex(header.value()));
    System.out.println(line);
  }

  private static String hex(byte[] bytes) {
    return bytes == null ? "-" : "x" + HexFormat.of().formatHex(bytes);
  }
}
