import org.apache.spark.sql.SparkSession;

/**
 * Runs statements in Spark, and prints a line `NUMBER JSON` for each row, with the number of its statement. Settings are system
 * properties. Run with: java -Dspark.NAME=VALUE SparkSql STATEMENT...
 */
public final class SparkSql {
  public static void main(String[] args) {
    SparkSession spark = SparkSession.builder()
        .master("local[2]")
        .config("spark.ui.enabled", false)
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.sql.shuffle.partitions", 2)
        .config("spark.sql.session.timeZone", "UTC")
        .config("spark.log.level", "WARN")
        .getOrCreate();
    for (int at = 0; at < args.length; at++) {
      for (String row : spark.sql(args[at]).toJSON().collectAsList()) System.out.println(at + " " + row);
    }
    spark.stop();
  }
}
