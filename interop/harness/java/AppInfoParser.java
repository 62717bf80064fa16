// The file connectors are published only up to 4.3.1. They ask this class for their version, and Apache Kafka 4.4 has
// moved it. Delete this file when connect-file 4.4.0 is published.
package org.apache.kafka.common.utils;

public class AppInfoParser {
  public static String getVersion() {
    return org.apache.kafka.common.utils.internals.AppInfoParser.getVersion();
  }
}
