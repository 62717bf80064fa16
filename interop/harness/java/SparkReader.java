import java.util.List;
import java.util.Map;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/**
 * Reads the committed records of a topic with Spark: first as one batch, then as a stream of small batches. It prints a line
 * `batch|stream OFFSET KEY` for each record. Run with: java SparkReader BOOTSTRAP TOPIC DIRECTORY
 */
public final class SparkReader {
  public static void main(String[] args) throws Exception {
    SparkSession spark = SparkSession.builder()
        .master("local[2]")
        .config("spark.ui.enabled", false)
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.local.dir", args[2])
        .config("spark.sql.warehouse.dir", args[2] + "/warehouse")
        .config("spark.log.level", "WARN")
        .getOrCreate();
    Map<String, String> options = Map.of(
        "kafka.bootstrap.servers", args[0],
        "subscribe", args[1],
        "kafka.isolation.level", "read_committed",
        "startingOffsets", "earliest",
        "failOnDataLoss", "true",
        // Spark cuts the offsets into ranges. Some of them then begin or end in a gap.
        "minPartitions", "4");
    try {
      print("batch", spark.read().format("kafka").options(options).load());
      spark.readStream().format("kafka").options(options).option("maxOffsetsPerTrigger", 170).load()
          .writeStream()
          .option("checkpointLocation", args[2] + "/checkpoints")
          .trigger(Trigger.AvailableNow())
          .foreachBatch((VoidFunction2<Dataset<Row>, Long>) (records, id) -> print("stream", records))
          .start()
          .awaitTermination();
    } finally {
      spark.stop();
    }
  }

  static void print(String mode, Dataset<Row> records) {
    List<Row> rows = records.selectExpr("offset", "CAST(key AS STRING)").collectAsList();
    for (Row row : rows) System.out.println(mode + " " + row.getLong(0) + " " + row.getString(1));
  }
}
