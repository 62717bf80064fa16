import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.WindowedSerdes;
import org.apache.kafka.streams.processor.StateRestoreListener;

/** The programs of `programs.ts` in Java, with the same arguments and the same output. */
public final class Programs {
  private final CountDownLatch done = new CountDownLatch(1);
  private final long records;
  private long seen;
  private volatile long began;
  private volatile double figure;

  private Programs(long records) {
    this.records = records;
  }

  private KStream<String, String> input(StreamsBuilder builder, String topic) {
    return builder.<String, String>stream(topic).peek((key, value) -> {
      if (++seen == records / 4) began = System.nanoTime();
      if (seen == records) end((records - records / 4) / seconds());
    });
  }

  private double seconds() {
    return (System.nanoTime() - began) / 1e9;
  }

  private void end(double figure) {
    this.figure = figure;
    done.countDown();
  }

  private double run(String name, String bootstrap, String dir, String run) throws Exception {
    StreamsBuilder builder = new StreamsBuilder();
    switch (name) {
      case "filter" -> input(builder, "many").filter((key, value) -> value.charAt(0) < '5').to("out");
      case "count", "cached" -> input(builder, "left").groupByKey().count().toStream()
          .to("out", Produced.with(Serdes.String(), Serdes.Long()));
      case "window" -> input(builder, "left").groupByKey()
          .windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMinutes(1))).count().toStream()
          .to("out", Produced.with(WindowedSerdes.timeWindowedSerdeFrom(String.class, 60_000), Serdes.Long()));
      case "join" -> input(builder, "left").join(input(builder, "right"), (one, other) -> one + other,
          JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofSeconds(10))).to("out");
      default -> builder.table("empty", Materialized.as("state"));
    }
    Properties conf = new Properties();
    conf.put(StreamsConfig.APPLICATION_ID_CONFIG, name.equals("restore") ? name : name + "-" + run);
    conf.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
    conf.put(StreamsConfig.STATE_DIR_CONFIG, dir);
    conf.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    conf.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    // Without its cache, Java writes the same records as Ottla.
    if (!name.equals("cached")) conf.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
    KafkaStreams streams = new KafkaStreams(builder.build(), conf);
    if (name.equals("restore")) streams.setGlobalStateRestoreListener(new StateRestoreListener() {
      @Override
      public void onRestoreStart(TopicPartition partition, String store, long from, long to) {
        began = System.nanoTime();
      }

      @Override
      public void onBatchRestored(TopicPartition partition, String store, long offset, long count) { }

      @Override
      public void onRestoreEnd(TopicPartition partition, String store, long count) {
        end(count == records ? seconds() : Double.NaN);
      }
    });
    streams.start();
    done.await();
    streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    return figure;
  }

  public static void main(String[] args) throws Exception {
    for (int at = 3; at < args.length; at++) {
      String[] parts = args[at].split("=");
      System.out.println(new Programs(Long.parseLong(parts[1])).run(parts[0], args[0], args[1], args[2]));
    }
  }
}
