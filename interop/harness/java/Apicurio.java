import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.apicurio.registry.rest.client.models.ProblemDetails;
import io.apicurio.registry.rest.client.models.RuleViolationProblemDetails;
import io.apicurio.registry.serde.avro.AvroKafkaDeserializer;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import io.apicurio.registry.serde.jsonschema.JsonSchemaKafkaDeserializer;
import io.apicurio.registry.serde.jsonschema.JsonSchemaKafkaSerializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaDeserializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaSerializer;
import io.apicurio.registry.utils.protobuf.schema.FileDescriptorUtils;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;

/**
 * Runs the serializers of Apicurio Registry. The argument is a JSON list of steps. A step with `hex` is deserialized, and one with `value` is serialized.
 * Prints a line for each step: RESULT, and a JSON object with `text` or `error`.
 */
public class Apicurio {
  static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] args) throws Exception {
    for (Map<String, String> step : JSON.readValue(args[0], Step[].class)) {
      Map<String, String> result;
      try {
        result = Map.of("text", step.containsKey("hex") ? read(step) : write(step));
      } catch (Exception error) {
        StringBuilder text = new StringBuilder();
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
          text.append(cause).append(" at ").append(cause.getStackTrace()[0]).append(' ');
          if (cause instanceof ProblemDetails problem) text.append(problem.getDetail());
          if (cause instanceof RuleViolationProblemDetails problem) text.append(problem.getDetail());
        }
        result = Map.of("error", text.toString());
      }
      System.out.println("RESULT " + JSON.writeValueAsString(result));
    }
    // The threads of Vert.x would keep the program alive.
    System.exit(0);
  }

  /** It also has the settings of the serializer. */
  static class Step extends HashMap<String, String> {}

  static String read(Map<String, String> step) throws Exception {
    Deserializer<?> deserializer =
        switch (step.get("type")) {
          case "AVRO" -> new AvroKafkaDeserializer<>();
          case "JSON" -> new JsonSchemaKafkaDeserializer<>();
          default -> new ProtobufKafkaDeserializer<>();
        };
    deserializer.configure(step, false);
    Object value = deserializer.deserialize(step.get("topic"), HexFormat.of().parseHex(step.get("hex")));
    if (!(value instanceof Message message)) return value.toString();
    Map<String, Object> fields = new LinkedHashMap<>();
    message.getAllFields().forEach((field, one) -> fields.put(field.getName(), one));
    return JSON.writeValueAsString(fields);
  }

  static String write(Map<String, String> step) throws Exception {
    String value = step.get("value");
    switch (step.get("type")) {
      case "AVRO":
        Schema schema = new Schema.Parser().parse(step.get("schema"));
        Object record = new GenericDatumReader<>(schema).read(null, DecoderFactory.get().jsonDecoder(schema, value));
        return write(new AvroKafkaSerializer<>(), step, record);
      case "JSON":
        return write(new JsonSchemaKafkaSerializer<>(), step, JSON.readTree(value));
      default:
        var type = FileDescriptorUtils.protoFileToFileDescriptor(step.get("schema"), "order.proto", Optional.empty()).getMessageTypes().get(0);
        var message = DynamicMessage.newBuilder(type);
        JSON.readTree(value).fields().forEachRemaining(one -> message.setField(type.findFieldByName(one.getKey()), one.getValue().asText()));
        return write(new ProtobufKafkaSerializer<>(), step, message.build());
    }
  }

  static <T> String write(Serializer<T> serializer, Map<String, String> step, T value) {
    serializer.configure(step, false);
    return HexFormat.of().formatHex(serializer.serialize(step.get("topic"), value));
  }
}
