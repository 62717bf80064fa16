// The Java client for authentication.test.ts. security/authentication/clients.ts describes the input and the output.
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Logins {
  private static final String SECURITY = "org.apache.kafka.common.security.";

  @SuppressWarnings("unchecked")
  public static void main(String[] args) throws Exception {
    for (var attempt : (List<Map<String, Object>>) Json.read(new String(System.in.readAllBytes()).trim())) {
      System.out.println(outcomeOf(attempt).replace('\n', ' '));
    }
  }

  private static String outcomeOf(Map<String, Object> attempt) throws InterruptedException {
    var partition = new TopicPartition((String) attempt.get("topic"), 0);
    try (var producer = new KafkaProducer<>(settingsOf(attempt), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(partition.topic(), "hello")).get();
    } catch (ExecutionException | RuntimeException error) {
      return error + " " + error.getCause();
    }
    try (var consumer = new KafkaConsumer<>(settingsOf(attempt), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      for (var record : consumer.poll(Duration.ofSeconds(30))) return "read " + record.value();
      return "no record";
    }
  }

  private static Map<String, Object> settingsOf(Map<String, Object> attempt) {
    var mechanism = attempt.get("mechanism");
    var settings = new HashMap<String, Object>();
    settings.put("bootstrap.servers", attempt.get("bootstrap"));
    settings.put("fetch.max.wait.ms", "20");
    settings.put("security.protocol", mechanism == null ? "SSL" : "SASL_SSL");
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.location", attempt.get("ca"));
    if (attempt.containsKey("certificate")) {
      settings.put("ssl.keystore.type", "PEM");
      settings.put("ssl.keystore.location", attempt.get("certificate"));
    }
    if (mechanism == null) return settings;
    settings.put("sasl.mechanism", mechanism);
    if (mechanism.equals("OAUTHBEARER")) {
      settings.put("sasl.login.callback.handler.class", SECURITY + "oauthbearer.OAuthBearerLoginCallbackHandler");
      settings.put("sasl.oauthbearer.token.endpoint.url", attempt.get("tokenUrl"));
      settings.put("sasl.oauthbearer.client.credentials.client.id", "alice");
      settings.put("sasl.oauthbearer.client.credentials.client.secret", "alice");
      settings.put("sasl.jaas.config", SECURITY + "oauthbearer.OAuthBearerLoginModule required;");
      return settings;
    }
    var module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    var token = attempt.containsKey("isDelegationToken") ? " tokenauth=\"true\"" : "";
    var user = String.format("username=\"%s\" password=\"%s\"", attempt.get("username"), attempt.get("password"));
    settings.put("sasl.jaas.config", SECURITY + module + " required " + user + token + ";");
    return settings;
  }
}
