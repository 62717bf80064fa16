import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Writes the numbers 0, 1, 2 and so on with Flink's exactly-once sink. The job fails twice, and starts again from its last checkpoint.
 * At the end it prints the last number. Run with: java FlinkJob BOOTSTRAP TOPIC DIRECTORY INCREMENTING|POOLING
 */
public final class FlinkJob {
  // All tasks run in this JVM, so static fields outlive a restart of the job.
  static final AtomicLong lastNumber = new AtomicLong();
  static final AtomicLong completedCheckpoint = new AtomicLong();
  static final AtomicInteger failures = new AtomicInteger();

  /** Runs in the task of the source. */
  static final class Progress implements MapFunction<Long, Long>, CheckpointListener {
    public Long map(Long number) {
      lastNumber.set(number);
      return number;
    }

    public void notifyCheckpointComplete(long checkpoint) {
      completedCheckpoint.set(checkpoint);
    }
  }

  /** Runs in the thread of the sink, so the sink cannot commit while this function waits. */
  static final class Failing implements MapFunction<Long, String>, CheckpointedFunction, CheckpointListener {
    private int attempt;
    private long snapshot;
    private long committed;
    private int commits;
    private int recordsSinceSnapshot;

    public String map(Long number) throws Exception {
      recordsSinceSnapshot++;
      if (commits > 0 && attempt == 0 && snapshot > committed) {
        while (completedCheckpoint.get() < snapshot) Thread.sleep(10);
        fail("the checkpoint is complete, so the next attempt must commit its transaction");
      }
      if (commits > 0 && attempt == 1 && recordsSinceSnapshot > 10) {
        // The producer sends its records meanwhile.
        Thread.sleep(1000);
        fail("records are in an open transaction, so the next attempt must abort it");
      }
      return number.toString();
    }

    private void fail(String reason) {
      failures.compareAndSet(attempt, attempt + 1);
      throw new IllegalStateException("planned failure: " + reason);
    }

    public void initializeState(FunctionInitializationContext context) {
      attempt = failures.get();
    }

    public void snapshotState(FunctionSnapshotContext context) {
      snapshot = context.getCheckpointId();
      recordsSinceSnapshot = 0;
    }

    public void notifyCheckpointComplete(long checkpoint) {
      committed = checkpoint;
      commits++;
    }
  }

  public static void main(String[] args) {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    try {
      run(args[0], args[1], Path.of(args[2]).toUri().toString(), TransactionNamingStrategy.valueOf(args[3]));
      System.out.println(lastNumber.get());
      System.exit(0);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void run(String bootstrap, String topic, String directory, TransactionNamingStrategy naming) throws Exception {
    Configuration conf = new Configuration();
    conf.setString("restart-strategy.type", "fixed-delay");
    // A third failure is not planned, and ends the job.
    conf.setString("restart-strategy.fixed-delay.attempts", "2");
    conf.setString("execution.checkpointing.dir", directory);
    conf.setString("rest.bind-address", "127.0.0.1");
    conf.setString("jobmanager.bind-host", "127.0.0.1");
    conf.setString("taskmanager.bind-host", "127.0.0.1");
    conf.setString("heartbeat.timeout", "5 min");
    conf.setString("pekko.ask.timeout", "2 min");
    StreamExecutionEnvironment flink = StreamExecutionEnvironment.createLocalEnvironment(2, conf);
    flink.enableCheckpointing(500);
    flink.getCheckpointConfig().setMinPauseBetweenCheckpoints(500);
    flink.setBufferTimeout(0);

    DataGeneratorSource<Long> numbers =
        new DataGeneratorSource<>(number -> number, Long.MAX_VALUE, RateLimiterStrategy.perSecond(200), Types.LONG);
    KafkaSink<String> sink = KafkaSink.<String>builder()
        .setBootstrapServers(bootstrap)
        .setRecordSerializer(
            KafkaRecordSerializationSchema.builder().setTopic(topic).setValueSerializationSchema(new SimpleStringSchema()).build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix(topic)
        .setTransactionNamingStrategy(naming)
        // Flink's default of one hour is above the limit of a broker.
        .setProperty("transaction.timeout.ms", "" + Duration.ofMinutes(15).toMillis())
        .build();
    flink.fromSource(numbers, WatermarkStrategy.noWatermarks(), "numbers").setParallelism(1)
        .map(new Progress()).setParallelism(1)
        .rebalance()
        .map(new Failing())
        .sinkTo(sink);

    JobClient job = flink.executeAsync();
    var result = job.getJobExecutionResult();
    while (failures.get() < 2 && !result.isDone()) Thread.sleep(50);
    long last = completedCheckpoint.get() + 3;
    while (completedCheckpoint.get() < last && !result.isDone()) Thread.sleep(50);
    if (!result.isDone()) job.stopWithSavepoint(true, directory, SavepointFormatType.CANONICAL).get();
    result.get();
  }
}
