import java.util.Arrays;
import java.util.Locale;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/**
 * Counts the words of the lines in one topic, and writes each new count to another topic. Exactly once: each word has the
 * counts 1, 2, 3 and so on, each of them a single time. Run with: java WordCount BOOTSTRAP INPUT OUTPUT STATE_DIRECTORY PROTOCOL [KEY=VALUE...]
 */
public final class WordCount {
  public static void main(String[] args) throws Exception {
    Properties conf = new Properties();
    conf.put(StreamsConfig.APPLICATION_ID_CONFIG, "word-count");
    conf.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
    conf.put(StreamsConfig.STATE_DIR_CONFIG, args[3]);
    conf.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, args[4]);
    conf.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    conf.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    conf.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    conf.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, 2);
    // Without a cache, each word gives a record.
    conf.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
    conf.put("auto.offset.reset", "earliest");
    for (int at = 5; at < args.length; at++) conf.put(args[at].split("=")[0], args[at].split("=")[1]);

    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(args[1], Consumed.with(Serdes.String(), Serdes.String()))
        .flatMapValues(line -> Arrays.asList(line.toLowerCase(Locale.ROOT).split("[^a-z]+")))
        .filter((key, word) -> !word.isEmpty())
        .groupBy((key, word) -> word)
        .count()
        .toStream()
        .mapValues(String::valueOf)
        .to(args[2], Produced.with(Serdes.String(), Serdes.String()));

    KafkaStreams streams = new KafkaStreams(builder.build(), conf);
    streams.setUncaughtExceptionHandler(error -> {
      System.err.println("a thread is replaced: " + error);
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    streams.start();
    // The parent closes the input to end this process.
    while (System.in.read() >= 0) continue;
    streams.close();
  }
}
