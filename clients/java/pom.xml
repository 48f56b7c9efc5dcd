<?xml version="1.0" encoding="UTF-8"?>
<!-- Describes the jar to Maven and Gradle. The Makefile builds it, and puts this file inside. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.cloudlicenses</groupId>
  <artifactId>cloudlicenses</artifactId>
  <version>1.2.0</version>
  <name>cloudlicenses</name>
  <description>Checks seats out of a cloudlicenses server, keeps them alive and returns them.</description>
</project>
