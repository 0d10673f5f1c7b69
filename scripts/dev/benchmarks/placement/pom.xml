<?xml version="1.0" encoding="UTF-8"?>
<!-- Only names the libraries that Placement.java is compared with. It is no part of the build. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.ringdaemon</groupId>
  <artifactId>placement-benchmark</artifactId>
  <version>0</version>
  <dependencies>
    <dependency> <!-- First, so that its slf4j-api is chosen over Kafka's older one. -->
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <version>2.0.20</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>4.4.0</version>
    </dependency>
  </dependencies>
</project>
