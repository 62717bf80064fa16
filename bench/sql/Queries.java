import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.StreamJoined;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.WindowedSerdes;

/** The queries of `queries.ts`, written by hand. Arguments: BOOTSTRAP STATE_DIR NAME OUTPUT_TOPIC. */
public final class Queries {
  public record Bid(long auction, long bidder, long price, String channel) { }
  public record Auction(long id, long seller, int category) { }
  public record Totals(String name, long n, long total) { }
  public record Converted(long auction, long bidder, long price) { }
  public record Selected(long auction, long price) { }
  public record Count(long id, long n) { }
  public record Joined(long bidder, long price, long seller) { }

  private static <T> Serde<T> json(Class<T> type) {
    var reader = new ObjectMapper().readerFor(type);
    var writer = new ObjectMapper().writerFor(type);
    return Serdes.serdeFrom((topic, value) -> {
      try {
        return value == null ? null : writer.writeValueAsBytes(value);
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }, (topic, bytes) -> {
      try {
        return bytes == null ? null : reader.<T>readValue(bytes);
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    });
  }

  private static void build(StreamsBuilder builder, String name, String output) {
    var bids = builder.stream("bids", Consumed.with(Serdes.Long(), json(Bid.class)));
    switch (name) {
      case "group" -> bids.map((key, bid) -> KeyValue.pair(bid.channel, bid.price))
          .groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
          .aggregate(() -> new Totals("", 0, 0), (channel, price, old) -> new Totals(channel, old.n + 1, old.total + price),
              Materialized.with(Serdes.String(), json(Totals.class)))
          .toStream().to(output);
      case "q1" -> bids.mapValues(bid -> new Converted(bid.auction, bid.bidder, bid.price * 908 / 1000))
          .to(output, Produced.with(Serdes.Long(), json(Converted.class)));
      case "q2" -> bids.filter((key, bid) -> bid.auction % 123 == 0).mapValues(bid -> new Selected(bid.auction, bid.price))
          .to(output, Produced.with(Serdes.Long(), json(Selected.class)));
      case "q12" -> bids.map((key, bid) -> KeyValue.pair(bid.bidder, 1L))
          .groupByKey(Grouped.with(Serdes.Long(), Serdes.Long()))
          .windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofSeconds(10))).count()
          .toStream().mapValues((key, count) -> new Count(key.key(), count))
          .to(output, Produced.with(WindowedSerdes.timeWindowedSerdeFrom(Long.class, 10_000), json(Count.class)));
      case "q20" -> bids.selectKey((key, bid) -> bid.auction)
          .join(builder.stream("auctions", Consumed.with(Serdes.Long(), json(Auction.class))).selectKey((key, auction) -> auction.id),
              (Bid bid, Auction auction) -> auction.category == 10 ? new Joined(bid.bidder, bid.price, auction.seller) : null,
              JoinWindows.ofTimeDifferenceAndGrace(Duration.ofSeconds(10), Duration.ofHours(1)),
              StreamJoined.with(Serdes.Long(), json(Bid.class), json(Auction.class)))
          .filter((key, joined) -> joined != null)
          .to(output, Produced.with(Serdes.Long(), json(Joined.class)));
      default -> throw new IllegalArgumentException("unknown query: " + name);
    }
  }

  public static void main(String[] args) {
    StreamsBuilder builder = new StreamsBuilder();
    build(builder, args[2], args[3]);
    Properties config = new Properties();
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
    config.put(StreamsConfig.STATE_DIR_CONFIG, args[1]);
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, args[3]);
    config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    config.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
    new KafkaStreams(builder.build(), config).start();
  }
}
