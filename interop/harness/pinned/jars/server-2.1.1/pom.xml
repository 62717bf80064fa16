<?xml version="1.0" encoding="UTF-8"?>
<!-- Apache Kafka 2.1.1, the oldest version that our client works with, and ZooKeeper. Its own ZooKeeper 3.4 cannot connect on Java 14 and newer. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>ottla.interop</groupId>
  <artifactId>server-2.1.1</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.12</artifactId>
      <version>2.1.1</version>
    </dependency>
    <dependency>
      <groupId>org.apache.zookeeper</groupId>
      <artifactId>zookeeper</artifactId>
      <version>3.5.10</version>
    </dependency>
  </dependencies>
</project>
