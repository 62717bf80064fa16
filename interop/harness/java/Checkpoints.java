import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.connect.mirror.RemoteClusterUtils;

/** Arguments: brokers, the alias of the source, groups. Prints what RemoteClusterUtils finds there. */
public class Checkpoints {
  public static void main(String[] args) throws Exception {
    Map<String, Object> props = new HashMap<>(Map.of("bootstrap.servers", args[0]));
    System.out.println("upstream " + RemoteClusterUtils.upstreamClusters(props));
    System.out.println("hops " + RemoteClusterUtils.replicationHops(props, args[1]));
    for (int at = 2; at < args.length; at++) {
      String group = args[at];
      RemoteClusterUtils.translateOffsets(props, args[1], group, Duration.ofSeconds(30))
          .forEach((partition, offset) -> System.out.println(group + " " + partition + " " + offset.offset()));
    }
  }
}
