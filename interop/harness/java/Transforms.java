import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.HeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;

/** Runs Connect's transformations and converters. Each line of the input has a class, its configuration and an input. */
public final class Transforms {
  private static final JsonConverter JSON = new JsonConverter();

  public static void main(String[] args) throws Exception {
    JSON.configure(Map.of("schemas.enable", "true", "replace.null.with.default", "false"), false);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      out.println(Json.write(answer(map(Json.read(line)))));
    }
  }

  @SuppressWarnings({"rawtypes", "unchecked"})
  private static Map<String, Object> answer(Map<String, Object> question) {
    try {
      Class<?> type = Class.forName((String) question.get("class"));
      Object plugin = type.getDeclaredConstructor().newInstance();
      Map<String, Object> config = map(question.get("config"));
      Map<String, Object> input = map(question.get("input"));
      Map<String, Object> answer = new HashMap<>();
      if (plugin instanceof Transformation transformation) {
        transformation.configure(config);
        ConnectRecord<?> record = transformation.apply(record(input));
        answer.put("result", record == null ? null : shown(record));
      } else {
        if (plugin instanceof Converter converter) converter.configure(config, false);
        answer.put("result", input.containsKey("data") ? written(plugin, data(input.get("data"))) : read(plugin, (String) input.get("bytes")));
      }
      return answer;
    } catch (Exception | StackOverflowError error) {
      return Map.of("error", String.valueOf(error.getMessage()));
    }
  }

  /** Bytes are strings with one character for each byte. */
  private static String written(Object plugin, SchemaAndValue data) {
    byte[] bytes = plugin instanceof Converter converter
        ? converter.fromConnectData("topic", data.schema(), data.value())
        : ((HeaderConverter) plugin).fromConnectHeader("topic", "name", data.schema(), data.value());
    return bytes == null ? null : new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private static String read(Object plugin, String text) {
    byte[] bytes = text == null ? null : text.getBytes(StandardCharsets.ISO_8859_1);
    SchemaAndValue data = plugin instanceof Converter converter
        ? converter.toConnectData("topic", bytes)
        : ((HeaderConverter) plugin).toConnectHeader("topic", "name", bytes);
    return envelope(data.schema(), data.value());
  }

  private static ConnectRecord<?> record(Map<String, Object> from) {
    SchemaAndValue key = data(from.get("key"));
    SchemaAndValue value = data(from.get("value"));
    String topic = (String) from.get("topic");
    Integer partition = from.get("partition") == null ? null : ((Long) from.get("partition")).intValue();
    Long timestamp = (Long) from.get("timestamp");
    ConnectRecord<?> record = from.get("offset") == null
        ? new SourceRecord(null, null, topic, partition, key.schema(), key.value(), value.schema(), value.value(), timestamp)
        : new SinkRecord(topic, partition, key.schema(), key.value(), value.schema(), value.value(), (Long) from.get("offset"),
            timestamp, TimestampType.CREATE_TIME);
    for (Object header : (List<?>) from.get("headers")) {
      SchemaAndValue found = data(map(header).get("data"));
      record.headers().add((String) map(header).get("key"), found.value(), found.schema());
    }
    return record;
  }

  private static SchemaAndValue data(Object envelope) {
    return JSON.toConnectData("topic", envelope == null ? null : ((String) envelope).getBytes(StandardCharsets.UTF_8));
  }

  private static Map<String, Object> shown(ConnectRecord<?> record) {
    Map<String, Object> shown = new LinkedHashMap<>();
    shown.put("topic", record.topic());
    shown.put("partition", record.kafkaPartition());
    shown.put("timestamp", record.timestamp());
    shown.put("key", envelope(record.keySchema(), record.key()));
    shown.put("value", envelope(record.valueSchema(), record.value()));
    List<Object> headers = new ArrayList<>();
    for (Header header : record.headers()) {
      Map<String, Object> one = new LinkedHashMap<>();
      one.put("key", header.key());
      one.put("data", envelope(header.schema(), header.value()));
      headers.add(one);
    }
    shown.put("headers", headers);
    return shown;
  }

  private static String envelope(Schema schema, Object value) {
    byte[] bytes = JSON.fromConnectData("topic", schema, value);
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  @SuppressWarnings("unchecked")
  private static Map<String, Object> map(Object value) {
    return (Map<String, Object>) value;
  }
}
